package upgrade

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
)

func TestSingleBrokerOfTheFirstReleaseBecomesACluster(t *testing.T) {
	harness.NeedKaas(t)
	f, dir := restore(t, harness.FirstRelease)
	nodes := f.nodes(t, dir)
	nodes[0].flags = append(nodes[0].flags, "--node-id", "1", "--peer-listener", harness.FreeAddress(t))
	f.check(t, dir, nodes)
}

// Users would otherwise edit manifests that have no effect.
func TestImportedManifestsAreSetAside(t *testing.T) {
	testtier.Nightly(t)
	harness.NeedKaas(t)
	f, dir := restore(t, harness.FirstRelease)
	nodes, cluster := f.nodes(t, dir), filepath.Join(dir, dataVolume, "__cluster")
	manifest, err := os.ReadFile(filepath.Join(cluster, "topics", "orders.yaml"))
	must.Succeed(t, err)

	importing := f.start(t, dir, nodes)
	importing.stop()
	if kept, err := os.ReadFile(filepath.Join(cluster, "topics.imported", "orders.yaml")); string(kept) != string(manifest) {
		t.Errorf("manifest that was set aside: %q, %v", kept, err)
	}
	if !strings.Contains(importing.log.String(), `"to":"topics.imported"`) {
		t.Error("the log does not say where the manifests are")
	}

	connect(t, f.start(t, dir, nodes).address("PLAINTEXT")).compare(f.Seen)
}
