package integration_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	broker "github.com/kaas-rs/kaas/kaas-broker"
)

func writeFile(t *testing.T, path, content string) string {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestDataOfApacheKafkaIsLeftAlone(t *testing.T) {
	dir := t.TempDir()
	writeFile(t, filepath.Join(dir, "meta.properties"), "version=1\nnode.id=1\n")
	writeFile(t, filepath.Join(dir, "orders-0", "00000000000000000000.log"), "records")
	for _, arguments := range [][]string{
		{"--data-dir", dir},
		{"--data-dir", dir, "--node-id", "1", "--peer-listener", "127.0.0.1:0"},
		{"--data-dir", t.TempDir(), "--cluster-dir", dir},
	} {
		c := load(t, append(arguments, "--health-addr", "off", "--listeners", "PLAINTEXT://127.0.0.1:0")...)
		b, err := broker.Open(within(t), broker.Options{Config: c})
		if err == nil {
			_ = b.Close()
		}
		if err == nil || !strings.Contains(err.Error(), dir+": it holds the data of Apache Kafka") {
			t.Errorf("%v: %v", arguments, err)
		}
		if names, err := fs.Glob(os.DirFS(dir), "*"); err != nil || !slices.Equal(names, []string{"meta.properties", "orders-0"}) {
			t.Fatalf("%v leaves %v, %v", arguments, names, err)
		}
	}
}

func TestOwnDataOpensBesideFilesOfApacheKafka(t *testing.T) {
	dir := t.TempDir()
	c := load(t, "--data-dir", dir, "--health-addr", "off", "--listeners", "PLAINTEXT://127.0.0.1:0")
	if err := open(t, broker.Options{Config: c}).Close(); err != nil {
		t.Fatal(err)
	}
	writeFile(t, filepath.Join(dir, "meta.properties"), "version=1\n")
	writeFile(t, filepath.Join(dir, "recovery-point-offset-checkpoint"), "0\n0\n")
	open(t, broker.Options{Config: c})
}

// Provisioning scripts run kafka-storage.sh format before they start a broker.
func TestFormattedDirectoryIsUsed(t *testing.T) {
	dir := t.TempDir()
	for _, name := range []string{"meta.properties", "bootstrap.checkpoint", "__cluster_metadata-0/00000000000000000000-0000000000.checkpoint"} {
		writeFile(t, filepath.Join(dir, name), "")
	}
	c := load(t, "--data-dir", dir, "--health-addr", "off", "--listeners", "PLAINTEXT://127.0.0.1:0")
	b, err := broker.Open(within(t), broker.Options{Config: c})
	if err != nil {
		t.Fatal(err)
	}
	if err := b.Close(); err != nil {
		t.Error(err)
	}
}
