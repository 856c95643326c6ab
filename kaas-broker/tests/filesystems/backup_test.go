package filesystems

import (
	"fmt"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/restic"
)

// restic and the restore use a mount that no broker uses.
func TestBackupFromAnotherMount(t *testing.T) {
	for _, name := range chosen(t, "gluster", "moosefs", "ceph") {
		t.Run(name, func(t *testing.T) {
			repository, paths := restic.Init(t, t.TempDir()), startFileSystem(t, name, 3).newDirectory(3)
			cluster := harness.StartClusterOnMounts(t, paths[:2], defaultOptions())
			kaas := func(line, input string) string {
				return harness.Command{Program: harness.Binary(t), Arguments: strings.Fields(line + " -b " + cluster.Bootstrap()), Input: input}.Run(t)
			}
			// The snapshot links the long log, and copies the short one.
			written := map[string]string{"short": "one\n"}
			for i := range 20 {
				written["long"] += fmt.Sprintf("%-100000d\n", i)
			}
			for topic, records := range written {
				kaas("produce -t "+topic, records)
			}
			repository.Snapshot(t, cluster.Bootstrap())
			for topic := range written {
				kaas("produce -t "+topic, "later\n")
			}
			repository.UseMount(paths[2])
			repository.Backup(t, cluster.Bootstrap())
			for _, b := range cluster.Brokers {
				b.Kill(t)
			}

			repository.Restore(t, "--data-dir", paths[2])
			cluster.Resume(t)
			cluster.Settle(t)
			for topic, records := range written {
				kaas("produce -t "+topic, "next\n")
				got := kaas(fmt.Sprintf("consume -t %s --from-beginning --max-messages %d", topic, strings.Count(records, "\n")+1), "")
				if got != records+"next\n" {
					t.Errorf("topic %s has %q", topic, strings.Fields(got))
				}
			}
		})
	}
}
