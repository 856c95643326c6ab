package upgrade

import (
	"fmt"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

// A broker of the release leads some of the namesake's partitions and groups, and then serves
// alone.
func TestNamesakeIsReplacedInAMixedCluster(t *testing.T) {
	testtier.Nightly(t)
	harness.NeedKaas(t)
	for _, release := range harness.Releases(t) {
		if release.HasSnapshots() {
			t.Run(release.String(), func(t *testing.T) { replaceBeside(t, release) })
		}
	}
}

func replaceBeside(t *testing.T, release harness.Release) {
	var cluster harness.Cluster
	dir := t.TempDir()
	for _, binary := range []string{harness.Binary(t), release.Binary(t)} {
		cluster.Add(t, harness.Options{Rollback: !release.HasLevel5(), Dir: dir, Binary: binary, Overrides: map[string]string{"kaas.topic.soft.delete.ms": "3600000"}})
		cluster.Settle(t)
	}
	cluster.AwaitBalance(t)
	kaas := func(line, want string) {
		t.Helper()
		result := harness.Command{Program: harness.Binary(t), Arguments: append(strings.Fields(line), "-b", cluster.Brokers[1].Bootstrap())}.Try(t)
		if result.Status != 0 || !strings.Contains(result.Output, want) {
			t.Fatalf("kaas %s does not print %q: %+v", line, want, result)
		}
	}
	const groups = 8
	kaas("produce -t orders one two", "")
	for i := range groups {
		kaas(fmt.Sprintf("groups reset-offsets g%d -t orders --to 1", i), "")
	}
	check := func() {
		t.Helper()
		kaas("consume -e -t orders", "one\ntwo\n")
		for i := range groups {
			kaas(fmt.Sprintf("groups describe g%d -o json", i), `"committedOffset": 1`)
		}
	}
	kaas("snapshots create nightly", "")
	for _, line := range []string{"topics restore orders", "topics clone orders orders --snapshot nightly --groups"} {
		kaas("topics delete orders", "")
		kaas("topics create orders -p 4", "")
		kaas(line, "")
		check()
	}
	cluster.Brokers[0].Stop(t)
	cluster.Settle(t)
	check()
}
