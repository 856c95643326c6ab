package integration_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/remoteowner"
	"github.com/kaas-rs/kaas/kaas-broker/internal/offline/repair"
	"github.com/kaas-rs/kaas/kaas-storage/remote"
	"github.com/kaas-rs/kaas/kaas-storage/remote/remotetest"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

func TestCopyOfAVolumeLeavesTheStoreUnchanged(t *testing.T) {
	testtier.Change(t)
	runDrill(t, func(d *drill) {
		volume := faultfs.NewCrash(0)
		original := d.start(volume, d.store)
		original.create("orders", 1)
		original.create("deleted", 1)
		original.tier("orders", 0, "a")
		before := d.segments()
		original.tier("deleted", 0, "b")
		original.delete("deleted")
		time.Sleep(2 * time.Minute) // from now on each new token replaces an old one

		guarded := remotetest.NewFault(d.store, func(_ context.Context, op remotetest.Op) error {
			if op.Kind == remotetest.Put || op.Kind == remotetest.Delete {
				d.Errorf("a copy changes the store: %s %s", op.Kind, op.Key)
			}
			return nil
		})
		var copies []*drilled
		for _, kind := range []remotetest.Kind{remotetest.Put, remotetest.Delete} {
			for _, after := range []bool{false, true} {
				var reached atomic.Bool
				paused := make(chan struct{})
				d.store.Set(func(_ context.Context, op remotetest.Op) error {
					if op.Kind == kind && op.After == after && !reached.Swap(true) {
						close(paused)
						time.Sleep(5 * time.Second)
					}
					return nil
				})
				<-paused
				copies = append(copies, d.start(volume.PowerCut(faultfs.SurviveAll), guarded))
				copies[len(copies)-1].deleteRecords("orders", 1)
			}
		}

		refused, released, wrong := volume.PowerCut(faultfs.SurviveAll), volume.PowerCut(faultfs.SurviveAll), remote.NewFS(vfs.NewMem(0))
		if _, err := d.repair(refused, guarded, ""); err == nil || !strings.Contains(err.Error(), "--release-remote") {
			d.Errorf("without a flag: %v", err)
		}
		for _, mode := range []repair.RemoteMode{repair.Adopt, repair.Recover} {
			for store, want := range map[remote.Store]error{wrong: remoteowner.ErrNoToken, guarded: remoteowner.ErrInUse} {
				if _, err := d.repair(refused, store, mode); !errors.Is(err, want) {
					d.Errorf("%s: %v, want %v", mode, err, want)
				}
			}
		}
		_, err := d.repair(released, wrong, repair.Release)
		must.Succeed(d.T, err)
		copies = append(copies, d.start(refused, guarded), d.start(released, guarded))
		d.expect("a released copy", copies[len(copies)-1].read("orders"), []string{"orders-0@0 a"})

		time.Sleep(3 * time.Minute)
		for _, c := range copies {
			c.delete("orders")
		}
		time.Sleep(62 * time.Minute)
		d.expect("the store, without the topic that the original deleted", d.segments(), before)
		d.expect("the original", original.read("orders"), []string{"orders-0@0 a"})
	})
}

// A silent original must not look like a store without an owner.
func TestCopyOfAVolumeStaysRefusedWhileTheOriginalIsDown(t *testing.T) {
	testtier.Change(t)
	runDrill(t, func(d *drill) {
		volume := faultfs.NewCrash(0)
		original := d.start(volume, d.store)
		original.create("orders", 1)
		original.tier("orders", 0, "a")
		copied, before := volume.PowerCut(faultfs.SurviveAll), d.segments()
		second := d.start(copied, d.store)
		second.deleteRecords("orders", 1)
		time.Sleep(3 * time.Minute)
		original.stop()
		for range 2 {
			second.stop()
			if _, err := d.repair(copied, d.store, ""); err == nil || !strings.Contains(err.Error(), "--release-remote") {
				d.Errorf("a repair without a flag: %v", err)
			}
			second = d.start(copied, d.store)
			time.Sleep(5 * time.Minute)
			if state := second.broker.Report().RemoteStorage; state != "not_owner" {
				d.Errorf("the copy's remote storage is %q", state)
			}
		}
		d.expect("the store", d.segments(), before)
		d.expect("the original", d.start(volume, d.store).read("orders"), []string{"orders-0@0 a"})
	})
}

// The volume even becomes the owner of the wrong store, and uploads to it.
func TestRepairWithAWrongURLLosesNothing(t *testing.T) {
	testtier.Change(t)
	runDrill(t, func(d *drill) {
		volume, wrong := faultfs.NewCrash(0), remote.NewFS(vfs.NewMem(0))
		b := d.start(volume, d.store)
		b.create("orders", 1)
		b.tier("orders", 0, "a")
		b.stop()
		before := d.segments()

		d.mustRepair(volume, repair.Release)
		b = d.start(volume, wrong)
		b.tier("orders", 0, "b")
		b.stop()
		if report, err := d.repair(volume, wrong, repair.Recover); err == nil || !strings.Contains(report, "offsets 0 to 0 are MISSING") {
			d.Errorf("%v after:\n%s", err, report)
		}

		d.incompleteRepair(volume, repair.Adopt, "offsets 1 to 1 are MISSING")
		b = d.start(volume, d.store)
		time.Sleep(20 * time.Minute)
		d.expect("the store", d.segments(), before)
		d.expect("the records", b.read("orders"), []string{"orders-0@0 a"})
	})
}

func TestRepairRecoversALostVolume(t *testing.T) {
	testtier.Change(t)
	runDrill(t, func(d *drill) {
		source := d.start(vfs.NewMem(0), d.store, "--override", "kaas.cluster.id=c291cmNlLWNsdXN0ZXItMQ")
		must.Succeed(d.T, source.broker.CreateTopic(d.Context(), "mirrored", 1, nil))
		source.write("mirrored", 0, "m0")

		volume := faultfs.NewCrash(0)
		b := d.start(volume, d.store)
		_, err := admin.Call(d.Context(), admin.New(b.client, time.Minute), adminapi.OpChangeMirror, adminapi.MirrorChange{Name: "old", Keys: map[string]string{
			adminapi.KeyCreate: "true", adminapi.KeySource: "bootstrap.servers=10.9.0.1:9092\n",
		}})
		must.Succeed(d.T, err)
		b.create("orders", 1)
		b.tier("orders", 0, "a")
		b.set("mirrored", "remote.storage.enable", "true")
		b.set("mirrored", "local.retention.ms", "1000")
		b.write("orders", 0, "b")
		backup := volume.PowerCut(faultfs.SurviveAll)

		producer := newClient(d.T, b.broker, b.dial, kgo.TransactionalID("t"))
		must.Succeed(d.T, producer.BeginTransaction())
		must.Succeed(d.T, producer.ProduceSync(d.Context(), &kgo.Record{Topic: "orders", Value: []byte("aborted")}).FirstErr())
		must.Succeed(d.T, producer.EndTransaction(d.Context(), kgo.TryAbort))
		producer.Close()
		source.write("mirrored", 0, "m1")
		b.create("reused", 1)
		b.tier("reused", 0, "deleted")
		b.delete("reused")
		b.create("reused", 3)
		b.tier("reused", 1, "r")
		b.tier("orders", 0, "c")
		b.awaitTiered("mirrored", 0)
		want := []string{"mirrored-0@0 m0", "mirrored-0@1 m1", "orders-0@0 a", "orders-0@1 b", "orders-0@4 c", "reused-1@0 r"}
		d.expect("the original", b.read("mirrored", "orders", "reused"), want)
		b.stop()
		before := d.segments()

		blank := faultfs.NewCrash(0)
		d.start(blank, d.store).stop()
		for _, onto := range []*faultfs.Crash{blank, backup} {
			d.mustRepair(onto, repair.Recover, "orders-0: recovered offsets 0 to 4", "mirrored-0: recovered offsets 0 to 1",
				"another topic has its name", "retention.ms was 86400000")
			b = d.start(onto, d.store)
			time.Sleep(20 * time.Minute)
			d.expect("the store", d.segments(), before)
			d.expect("the records", b.read("mirrored", "orders", "reused"), want)
			d.expect("the settings", []string{b.setting("orders", "retention.ms"), b.setting("reused", "local.retention.ms")}, []string{"-1", "1000"})
			if onto == blank { // has no mirror, so the topic is promoted
				b.set("mirrored", "local.retention.ms", "-2")
				b.write("mirrored", 0, "m2")
			} else {
				source.write("mirrored", 0, "m2")
				b.tier("reused", 2, "uploads go on")
			}
			d.expect("the mirror topic", b.read("mirrored"), append(want[:2:2], "mirrored-0@2 m2"))
			b.stop()
		}
	})
}

func TestRepairOfALostVolumeNamesTheNextStep(t *testing.T) {
	runDrill(t, func(d *drill) {
		b := d.start(vfs.NewMem(0), d.store)
		b.create("t", 2)
		b.tier("t", 0, "a")
		b.stop()
		blank := faultfs.NewCrash(0)
		b = d.start(blank, d.store)
		b.create("t", 1)
		b.stop()

		for _, volume := range []vfs.FS{nil, blank} { // an empty directory, and an id that the store lacks
			_, err := d.repair(volume, remote.NewFS(vfs.NewMem(0)), repair.Recover)
			if err == nil || !strings.Contains(err.Error(), "kaas.cluster.id") {
				d.Errorf("the error does not name the setting: %v", err)
			}
		}
		d.incompleteRepair(blank, repair.Recover, "delete the other topic", "run --adopt-remote")
		d.mustRepair(blank, repair.Adopt, "delete the other topic")
		b = d.start(blank, d.store)
		b.delete("t")
		b.stop()
		d.mustRepair(blank, repair.Recover, "topic t: is added from remote storage", "t-1: is on no volume and not in remote storage")
		d.expect("the records", d.start(blank, d.store).read("t"), []string{"t-0@0 a"})
	})
}

// backedUp leaves the segments a to d in the store. The backup has a and b remote, and c local.
func (d *drill) backedUp(later func(*drilled)) *faultfs.Crash {
	volume := faultfs.NewCrash(0)
	b := d.start(volume, d.store)
	defer b.stop()
	b.create("t", 1)
	b.tier("t", 0, "a")
	b.tier("t", 0, "b")
	b.write("t", 0, "c")
	backup := volume.PowerCut(faultfs.SurviveAll)
	b.awaitTiered("t", 0)
	later(b)
	b.tier("t", 0, "d")
	return backup
}

func TestRepairAdoptsWithoutDeletingLaterRecords(t *testing.T) {
	testtier.Change(t)
	runDrill(t, func(d *drill) {
		backup := d.backedUp(func(b *drilled) {
			b.deleteRecords("t", 1)
			b.set("t", "retention.ms", "864000000")
		})
		later := slices.Max(d.segments())
		d.mustRepair(backup, repair.Adopt, "log start moves to 1", "later records, up to offset 3", "retention is OFF")
		b := d.start(backup, d.store)
		b.tier("t", 0, "x")
		time.Sleep(20 * time.Minute)
		d.expect("the records", b.read("t"), []string{"t-0@1 b", "t-0@2 c", "t-0@3 x"})
		if !slices.Contains(d.segments(), later) {
			d.Error("the only copy of the record d was deleted")
		}
	})
}

func TestRepairOfTheWrongSnapshotFirstDeletesNothing(t *testing.T) {
	testtier.Change(t)
	runDrill(t, func(d *drill) {
		volume := faultfs.NewCrash(0)
		b := d.start(volume, d.store)
		b.create("t", 1)
		b.write("t", 0, "a")
		early := volume.PowerCut(faultfs.SurviveAll)
		b.awaitTiered("t", 0)
		b.tier("t", 0, "b")
		b.stop()

		d.mustRepair(early, repair.Adopt)
		b = d.start(early, d.store)
		b.tier("t", 0, "x")
		time.Sleep(10 * time.Minute)
		b.stop()
		before := d.segments()

		d.mustRepair(volume, repair.Adopt)
		b = d.start(volume, d.store)
		time.Sleep(10 * time.Minute)
		d.expect("the records", b.read("t"), []string{"t-0@0 a", "t-0@1 b"})
		d.expect("the store", d.segments(), before)
		b.deleteRecords("t", 2)
		if time.Sleep(time.Minute); len(d.segments()) > 0 {
			d.Errorf("below the log start: %q", d.segments())
		}
	})
}

func TestRepairKeepsRecordsThatOnlyTheVolumeHas(t *testing.T) {
	testtier.Change(t)
	runDrill(t, func(d *drill) {
		backup := d.backedUp(func(b *drilled) { b.write("t", 0, "more") })
		written := backup.PowerCut(faultfs.SurviveAll)
		d.mustRepair(written, repair.Release)
		b := d.start(written, d.store)
		b.write("t", 0, "x")
		b.stop()
		d.incompleteRepair(written, repair.Recover, "it was written to after an earlier restore", "run --adopt-remote")
		d.mustRepair(written, repair.Adopt, "keeps the volume's records")

		must.Succeed(d.T, d.store.Delete(d.Context(), d.segments()[2]))
		d.incompleteRepair(backup, repair.Recover, "only the volume has offsets 2 to 2")
		want := []string{"t-0@0 a", "t-0@1 b", "t-0@2 c", "t-0@3 x"}
		d.expect("after a write", d.start(written, d.store).read("t"), want)
		d.expect("after a lost object", d.start(backup, d.store).read("t"), want[:3])
	})
}

func TestRepairRecoversAfterAPowerCutAtAnyRename(t *testing.T) {
	testtier.Change(t)
	runDrill(t, func(d *drill) {
		backup := d.backedUp(func(b *drilled) {
			b.create("new", 1)
			b.tier("new", 0, "n")
		})
		var mutex sync.Mutex
		var images []*faultfs.Crash
		d.mustRepair(faultfs.NewFault(backup, func(op vfs.Op) error {
			if op.Kind == vfs.OpRename && op.After && !strings.Contains(op.Path, "coordinator") {
				mutex.Lock()
				defer mutex.Unlock()
				images = append(images, backup.PowerCut(faultfs.SurviveSeeded(uint64(len(images)))))
			}
			return nil
		}), repair.Recover)
		if len(images) < 8 {
			d.Fatalf("only %d renames", len(images))
		}
		for _, image := range images {
			d.mustRepair(image, repair.Recover)
			b := d.start(image, d.store)
			d.expect("the records", b.read("new", "t"), []string{"new-0@0 n", "t-0@0 a", "t-0@1 b", "t-0@2 c", "t-0@3 d"})
			d.expect("retention", []string{b.setting("new", "retention.ms"), b.setting("t", "retention.ms")}, []string{"-1", "-1"})
			b.stop()
		}
	})
}
