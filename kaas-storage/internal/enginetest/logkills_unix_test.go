//go:build linux || darwin

package enginetest_test

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const counterDirectory = "KAAS_STORAGE_TEST_COUNTER"

// TestCounterProcess appends until it is killed, and prints the log's end after each record.
func TestCounterProcess(t *testing.T) {
	if os.Getenv(counterDirectory) == "" {
		t.Skip("runs as a process of its own")
	}
	disk, err := vfs.OS(os.Getenv(counterDirectory))
	must.Succeed(t, err)
	for {
		log := openLog(t, disk, storage.WithLock(), storage.WithCompaction(), storage.WithCheckpointInterval(time.Millisecond))
		for range 2 {
			_, end := log.Bounds()
			must.Succeed(t, log.AppendAt(t.Context(), end, keyValue(counterKey(end), end)))
			fmt.Println(end + 1)
		}
		must.Succeed(t, log.Close(t.Context()))
	}
}

func TestKilledProcessesKeepTheirRecordsOnDisk(t *testing.T) {
	root := t.TempDir()
	disk, err := vfs.OS(root)
	must.Succeed(t, err)
	defer disk.Close()
	takeTurns(t, disk, 5)
	for round := range 50 / stride() {
		cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestCounterProcess$")
		cmd.Env = append(os.Environ(), counterDirectory+"="+root)
		out, err := cmd.StdoutPipe()
		must.Succeed(t, err)
		must.Succeed(t, cmd.Start())
		var acknowledged int64
		for lines, count := bufio.NewScanner(out), 0; lines.Scan(); count++ {
			acknowledged, err = strconv.ParseInt(lines.Text(), 10, 64)
			must.Succeed(t, err)
			if count == round%7 {
				must.Succeed(t, cmd.Process.Kill())
			}
		}
		if err := cmd.Wait(); cmd.ProcessState.Exited() {
			t.Fatalf("the process has ended by itself: %v", err)
		}
		must.Succeed(t, checkCounters(t.Context(), disk, acknowledged))
	}
}
