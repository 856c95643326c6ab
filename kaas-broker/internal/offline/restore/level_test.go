package restore_test

import (
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/formats"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/clitest"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/snapshots"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func openClusterDir(t *testing.T, disk vfs.FS) *clusterdir.Dir {
	t.Helper()
	dir, err := clusterdir.Open(t.Context(), disk, clusterdir.Options{Path: config.ClusterName, MustExist: true})
	must.Succeed(t, err)
	t.Cleanup(func() { _ = dir.Close() })
	return dir
}

func TestRestoreMigratesASnapshotOfALowerLevel(t *testing.T) {
	live, target := vfs.NewMem(0), vfs.NewMem(0)
	makeSnapshotOn(t, live)
	withBroker(t, live, func(sh *clitest.Shell) {
		sh.Await("groups describe billing", 0)
		// A snapshot copies the stored format. The broker has stopped before it reads that again.
		cluster := openClusterDir(t, live)
		noClaim := func() error { return nil }
		must.Succeed(t, cluster.SetFormat(clusterdir.Format{Level: 1, Target: 1, Ceiling: 1, Epoch: 1}, noClaim))
		sh.Expect("snapshots create old", 0)
	})
	source, err := live.OpenDir(snapshots.DirName + "/old")
	must.Succeed(t, err)
	defer source.Close()

	must.Succeed(t, run(t, source, target))
	if format, err := openClusterDir(t, target).Format(); err != nil || !formats.IsCurrent(format) || format.Epoch != 2 {
		t.Errorf("the restored format is %+v, %v", format, err)
	}
	finish(t, source, target)
}
