package integration_test

import (
	"os"
	"path/filepath"
	"testing"

	broker "github.com/kaas-rs/kaas/kaas-broker"
)

// Release v0.0.2 imports the topics, writes an assignment, and leaves the manifests in place.
func TestManifestsBesideAnAssignmentAreSetAside(t *testing.T) {
	for name, flags := range map[string][]string{"single": nil, "cluster": {"--node-id", "1", "--peer-listener", "0"}} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			options := broker.Options{Config: load(t, append(flags, "--data-dir", dir, "--health-addr", "off")...), MayCreateCluster: newCluster}
			if err := open(t, options).Close(); err != nil {
				t.Fatal(err)
			}
			manifests := filepath.Join(dir, "__cluster", "topics")
			if err := os.RemoveAll(manifests); err != nil {
				t.Fatal(err)
			}
			if err := os.Mkdir(manifests, 0o700); err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(filepath.Join(manifests, "orders.yaml"), []byte("outdated"), 0o600); err != nil {
				t.Fatal(err)
			}

			open(t, options)
			if kept, err := os.ReadFile(filepath.Join(manifests+".imported", "orders.yaml")); err != nil || string(kept) != "outdated" {
				t.Errorf("manifest that was set aside: %q, %v", kept, err)
			}
			if info, err := os.Stat(manifests); err != nil || info.IsDir() {
				t.Errorf("%s is no file: %v", manifests, err)
			}
		})
	}
}

func TestDataDirectoryNamedTopicsStays(t *testing.T) {
	dir := t.TempDir()
	data := filepath.Join(dir, "topics")
	open(t, broker.Options{Config: load(t, "--cluster-dir", dir, "--data-dir", data, "--health-addr", "off")})
	if info, err := os.Stat(data); err != nil || !info.IsDir() {
		t.Errorf("%s is no directory: %v", data, err)
	}
}
