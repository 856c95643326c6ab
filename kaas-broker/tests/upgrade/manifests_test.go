package upgrade

import (
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

func TestSingleBrokerOfTheFirstReleaseBecomesACluster(t *testing.T) {
	harness.NeedKaas(t)
	f, dir := restore(t, harness.FirstRelease)
	nodes := f.nodes(t, dir)
	nodes[0].flags = append(nodes[0].flags, "--node-id", "1", "--peer-listener", harness.FreeAddress(t))
	f.check(t, dir, nodes)
}

// Users would otherwise edit manifests that have no effect.
func TestImportWarnsOnceOfTheManifests(t *testing.T) {
	testtier.Nightly(t)
	harness.NeedKaas(t)
	f, dir := restore(t, harness.FirstRelease)
	nodes := f.nodes(t, dir)
	for _, want := range []bool{true, false} {
		r := f.start(t, dir, nodes)
		r.stop()
		if warned := strings.Contains(r.log.String(), "have no effect any more"); warned != want {
			t.Errorf("the log warns of the manifests: %t, want %t", warned, want)
		}
	}
}
