package upgrade

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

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

// The first release would apply its outdated manifests, and delete records by their retention.
func TestFirstReleaseRefusesAnImportedDirectory(t *testing.T) {
	testtier.Nightly(t)
	harness.NeedKaas(t)
	binary := harness.FirstRelease.Binary(t)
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

	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	old := exec.CommandContext(ctx, binary,
		"--data-dir", filepath.Join(dir, dataVolume), "--listeners", "PLAINTEXT://"+harness.FreeAddress(t), "--health-addr", "off")
	old.Env = []string{} // it would read the test's KAAS_ variables
	if output, err := old.CombinedOutput(); err == nil || !strings.Contains(string(output), "open directory topics") {
		t.Fatalf("release %s did not refuse the directory: %v\n%s", harness.FirstRelease, err, output)
	}

	connect(t, f.start(t, dir, nodes).address("PLAINTEXT")).compare(f.Seen)
}
