package filesystems

import (
	"fmt"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/restic"
)

// restic and the restore use a mount that no broker uses.
func TestBackupFromAnotherMount(t *testing.T) {
	testtier.Nightly(t)
	for _, name := range chosen(t, "gluster", "moosefs", "ceph") {
		t.Run(name, func(t *testing.T) {
			repository, paths := restic.Init(t, t.TempDir()), startFileSystem(t, name, 3).newDirectory(3)
			cluster := harness.StartClusterOnMounts(t, paths[:2], defaultOptions())
			backUpAndRestore(t, cluster, func() {
				repository.UseMount(paths[2])
				repository.Backup(t, cluster.Bootstrap())
			}, func() { repository.Restore(t, "--data-dir", paths[2]) })
		})
	}
}

// The third machine runs restic and the restore, and no broker.
func TestBackupOnNFS(t *testing.T) {
	rig := harness.FindRig(t)
	if rig.Clients(t) < 3 {
		t.Skip("the rig needs three clients")
	}
	cluster := rig.StartCluster(t, 2, defaultOptions())
	rig.Install(t, "c3", "restic", harness.Find(t, "restic"))
	rig.InstallKaas(t, 3)
	run := func(script string) {
		t.Log(rig.Do(t, "exec", "-u", "c3", "--", "env", "RESTIC_REPOSITORY=/tmp/repository", "RESTIC_PASSWORD=test", "HOME=/tmp",
			"DATA="+cluster.Brokers[0].Dir(), "sh", "-ec", "snapshot=$DATA/.kaas-snapshots/nightly; "+script))
	}
	backUpAndRestore(t, cluster, func() {
		run("rm -rf /tmp/repository; restic init; kaas snapshots verify --records $snapshot; restic backup --host kaas --ignore-inode $snapshot")
	}, func() {
		run("rm -r $DATA; mkdir $DATA; restic restore latest --target $DATA/.fetched; " +
			"kaas snapshots restore $DATA/.fetched$snapshot --data-dir $DATA; rm -r $DATA/.fetched")
	})
}

func backUpAndRestore(t *testing.T, cluster *harness.Cluster, backUp, restore func()) {
	kaas := func(line, input string) string {
		arguments := strings.Fields(line + " --timeout 2m -b " + cluster.Bootstrap())
		return harness.Command{Program: harness.Binary(t), Arguments: arguments, Input: input}.Run(t)
	}
	// The snapshot links the long log, and copies the short one.
	written := map[string]string{"short": "one\n"}
	for i := range 20 {
		written["long"] += fmt.Sprintf("%-100000d\n", i)
	}
	for topic, records := range written {
		kaas("produce -t "+topic, records)
	}
	kaas("snapshots create nightly", "")
	for topic := range written {
		kaas("produce -t "+topic, "later\n")
	}
	backUp()
	for _, b := range cluster.Brokers {
		b.Kill(t)
	}

	restore()
	cluster.Resume(t)
	cluster.Settle(t)
	kaas("topics clone long clone", "")
	written["clone"] = written["long"]
	for topic, records := range written {
		kaas("produce -t "+topic, "next\n")
		got := kaas(fmt.Sprintf("consume -t %s --from-beginning --max-messages %d", topic, strings.Count(records, "\n")+1), "")
		if got != records+"next\n" {
			t.Errorf("topic %s has %q", topic, strings.Fields(got))
		}
	}
}
