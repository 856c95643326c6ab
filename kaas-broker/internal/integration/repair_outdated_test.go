package integration_test

import (
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/internal/offline/repair"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

// No upload follows the change, so neither the backup nor the store knows of it.
func TestRepairSuspendsOutdatedRetention(t *testing.T) {
	testtier.Change(t)
	runDrill(t, func(d *drill) {
		volume := faultfs.NewCrash(0)
		b := d.start(volume, d.store)
		b.create("t", 1)
		b.set("t", "retention.ms", "600000")
		b.tier("t", 0, "a")
		backup := volume.PowerCut(faultfs.SurviveAll)
		b.set("t", "retention.ms", "-1")
		b.stop()
		time.Sleep(time.Hour)

		for _, mode := range []repair.RemoteMode{repair.Adopt, repair.Recover} {
			restored := backup.PowerCut(faultfs.SurviveAll)
			d.mustRepair(restored, mode, "retention.ms was 600000")
			b = d.start(restored, d.store)
			time.Sleep(3 * time.Minute)
			d.expect("the records", b.read("t"), []string{"t-0@0 a"})
			b.stop()
		}
	})
}

func TestRepairRecoversWhatACopyHasExpired(t *testing.T) {
	runDrill(t, func(d *drill) {
		volume := faultfs.NewCrash(0)
		b := d.start(volume, d.store)
		must.Succeed(d.T, b.broker.CreateTopic(d.Context(), "t", 1, map[string]string{"retention.ms": "60000", "local.retention.ms": "1000"}))
		b.write("t", 0, "a")
		backup := volume.PowerCut(faultfs.SurviveAll)
		b.set("t", "retention.ms", "-1")
		b.set("t", "remote.storage.enable", "true")
		b.tier("t", 0, "b")
		b.stop()

		d.mustRepair(backup, repair.Release)
		b = d.start(backup, d.store)
		time.Sleep(2 * time.Minute)
		b.stop()
		d.mustRepair(backup, repair.Recover)
		d.expect("the records", d.start(backup, d.store).read("t"), []string{"t-0@0 a", "t-0@1 b"})
	})
}

// A copy that starts without a repair gets the same leader epoch as its restarted original.
func TestRepairKeepsTheRecordsOfAnUnrepairedCopy(t *testing.T) {
	runDrill(t, func(d *drill) {
		volume := faultfs.NewCrash(0)
		b := d.start(volume, d.store)
		b.create("t", 1)
		b.tier("t", 0, "a")
		b.stop()
		backup := volume.PowerCut(faultfs.SurviveAll)
		b = d.start(volume, d.store)
		b.write("t", 0, "b")
		b.tier("t", 0, "c")
		b.stop()

		b = d.start(backup, d.store)
		b.write("t", 0, "x")
		b.stop()
		d.expectRepair(syscall.EIO, unreadableOnce(backup), repair.Recover, nil)
		d.incompleteRepair(backup, repair.Recover, "is NOT recovered", "differ at offset 1")
		d.expect("the records", d.start(backup, d.store).read("t"), []string{"t-0@0 a", "t-0@1 x"})
	})
}

// unreadableOnce fails reads of the records of topic t, from its first takeover until the next manifest.
func unreadableOnce(volume vfs.FS) vfs.FS {
	var manifests atomic.Int32
	return faultfs.NewFault(volume, func(op vfs.Op) error {
		switch {
		case op.After || !strings.HasPrefix(op.Path, "t/"):
		case op.Kind == vfs.OpRename && strings.Contains(op.NewName, "manifest"):
			manifests.Add(1)
		case op.Kind == vfs.OpReadAt && strings.HasSuffix(op.Name, ".log") && manifests.Load() == 1:
			return syscall.EIO
		}
		return nil
	})
}

// The store has no batch left to compare with that of the copy.
func TestRepairSavesRecordsBelowTheRemoteLogStart(t *testing.T) {
	runDrill(t, func(d *drill) {
		volume := faultfs.NewCrash(0)
		b := d.start(volume, d.store)
		b.create("t", 1)
		b.tier("t", 0, "a")
		b.write("t", 0, "b")
		b.stop()
		backup, written := volume.PowerCut(faultfs.SurviveAll), volume.PowerCut(faultfs.SurviveAll)
		b = d.start(volume, d.store)
		b.tier("t", 0, "c")
		b.deleteRecords("t", 3)
		b.tier("t", 0, "d")
		b.stop()
		time.Sleep(25 * time.Hour) // past retention.ms

		b = d.start(written, d.store)
		b.write("t", 0, "x")
		b.stop()

		for _, copied := range []vfs.FS{written, backup} {
			d.mustRepair(copied, repair.Recover, "recovered offsets 3 to 3", "*.replaced.saved")
			d.mustRepair(copied, repair.Recover, "*.replaced.saved")
		}
	})
}

func TestRepairWarnsOfATopicThatACopyHasDeleted(t *testing.T) {
	runDrill(t, func(d *drill) {
		backup := d.backedUp(func(*drilled) {})
		b := d.start(backup, d.store)
		b.delete("t")
		b.stop()
		d.mustRepair(backup, repair.Recover, "its remote records will be DELETED")
	})
}
