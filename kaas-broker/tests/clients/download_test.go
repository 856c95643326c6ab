package clients

import (
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

// Parallel tests ask for the same Kafka, and two runs of Maven would overwrite each other's jars.
func TestKafkaIsDownloadedOnce(t *testing.T) {
	harness.Find(t, "python3")
	script, dir := harness.RigFile(t, "kafka/fetch.sh"), t.TempDir()
	maven := "#!/bin/sh\necho run >>\"$(dirname \"$0\")/runs\"\n"
	if err := os.WriteFile(filepath.Join(dir, "mvn"), []byte(maven), 0o700); err != nil {
		t.Fatal(err)
	}
	home := filepath.Join(dir, "kafka")
	var callers sync.WaitGroup
	for range 8 {
		callers.Go(func() {
			fetch := exec.CommandContext(t.Context(), script)
			fetch.Env = append(os.Environ(), "KAFKA_HOME="+home, "PATH="+dir+":"+os.Getenv("PATH"))
			if output, err := fetch.CombinedOutput(); err != nil || string(output) != home+"\n" {
				t.Errorf("fetch.sh printed %q, error %v", output, err)
			}
			if _, err := os.Stat(filepath.Join(home, ".complete")); err != nil {
				t.Errorf("fetch.sh ended before the download: %v", err)
			}
		})
	}
	callers.Wait()
	if runs, err := os.ReadFile(filepath.Join(dir, "runs")); err != nil || string(runs) != "run\n" {
		t.Errorf("Maven's runs are %q, want one; error %v", runs, err)
	}
}
