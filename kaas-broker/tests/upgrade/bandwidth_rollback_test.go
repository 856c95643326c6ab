package upgrade

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

// lastWithoutCommitQueue is v0.0.8.
const lastWithoutCommitQueue harness.Release = "c00ef85157c9dcb6fe5001edb588633f0cee2010"

func TestReleaseIgnoresTheCommitQueueAndTheBufferReserve(t *testing.T) {
	harness.NeedKaas(t)
	dir := t.TempDir()
	broker := harness.Start(t, harness.Options{Dir: dir})
	kaas := func(line, want string) {
		t.Helper()
		result := harness.Command{Program: harness.Binary(t), Arguments: append(strings.Fields(line), "-b", broker.Bootstrap())}.Try(t)
		if result.Status != 0 || !strings.Contains(result.Output, want) {
			t.Fatalf("kaas %s does not print %q: %+v", line, want, result)
		}
	}
	kaas("config set kaas.commit.queue.ms=500", "")
	kaas("produce -t orders zero", "")
	broker.Stop(t)
	// Only a file server gets this file, beside the reserve.
	reserve := filepath.Join(dir, ".kaas-reserve")
	if err := os.Link(reserve, reserve+"+buffers"); err != nil {
		t.Fatal(err)
	}

	broker.ResumeAs(t, lastWithoutCommitQueue.Binary(t))
	kaas("produce -t orders one", "")
	kaas("consume -e -t orders", "zero\none\n")
	kaas("config set log.cleaner.io.max.bytes.per.second=-1", "")
	kaas("status", "No problems.")
	broker.Stop(t)

	broker.ResumeAs(t, harness.Binary(t))
	kaas("config", "log.cleaner.io.max.bytes.per.second")
	kaas("config unset kaas.commit.queue.ms", "removed")
}
