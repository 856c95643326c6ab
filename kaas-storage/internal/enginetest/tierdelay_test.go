package enginetest_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/logtool"
	"github.com/kaas-rs/kaas/kaas-storage/storagetest"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const deleteDelay = 2 * time.Hour

func (f *tiered) delayBy(delay time.Duration) {
	f.deleteDelay = delay
	f.restart()
	f.take()
}

func (f *tiered) trim(offset int64) {
	f.t.Helper()
	_, err := f.DeleteRecords(f.t.Context(), offset)
	must.Succeed(f.t, err)
	f.tier()
}

func (f *tiered) hasObjectsAfter(wait time.Duration, want int) {
	f.t.Helper()
	time.Sleep(wait)
	f.tier()
	f.is(fmt.Sprint(want), len(f.objects()))
}

func TestDeleteDelay(t *testing.T) {
	run := func(name string, test func(*testing.T, *tiered)) {
		inBubble(t, name, func(t *testing.T) {
			f := newTiered(t)
			f.delayBy(deleteDelay)
			f.upload(1, 2, 3, 4)
			test(t, f)
		})
	}
	run("each deletion has its own time", func(t *testing.T, f *tiered) {
		f.trim(1)
		f.has("1 3 4 4")
		time.Sleep(time.Hour)
		f.trim(2)
		f.delayBy(deleteDelay)
		f.hasObjectsAfter(deleteDelay-time.Hour-time.Second, 4)
		f.hasObjectsAfter(time.Second, 3)
		f.hasObjectsAfter(time.Hour, 2)
		f.serves(f.log[2:]...)
	})
	run("retention", func(t *testing.T, f *tiered) {
		f.set(func(c *storage.Config) { c.RetentionBytes = int64(2 * len(f.log[0])) })
		f.tier()
		f.has("2 3 4 4")
		f.hasObjectsAfter(deleteDelay, 2)
	})
	run("zero deletes what was spared", func(t *testing.T, f *tiered) {
		f.trim(2)
		f.hasObjectsAfter(0, 4)
		f.delayBy(0)
		f.hasObjectsAfter(0, 2)
	})
	run("a mirror follows its source's log start", func(t *testing.T, f *tiered) {
		f.create("mirror", storage.InitFollowingPartition)
		for offset := int64(0); offset < 9; offset += 3 {
			must.Succeed(t, f.mirror(sourceBatch(offset, 1)))
			f.tier()
		}
		must.Succeed(t, f.FollowLogStart(t.Context(), 3))
		f.hasObjectsAfter(deleteDelay-time.Second, 3)
		f.hasObjectsAfter(time.Second, 2)
	})
	run("disabling", func(t *testing.T, f *tiered) {
		f.add(storagetest.Stamped(t, 5))
		f.set(func(c *storage.Config) { c.Remote.LocalRetentionBytes = int64(2 * len(f.log[0])) })
		f.upload(6) // one object for two files, of which local retention removes one
		f.set(func(c *storage.Config) { c.Remote.LocalRetentionBytes = 0 })
		f.tier()
		f.has("0 5 6 5")
		f.set(func(c *storage.Config) { c.Remote.Enabled, c.Remote.DeleteOnDisable = false, true })
		f.tier()
		f.has("5 5 -1 5")

		f.restartWith(storage.RemoteOptions{DeleteDelay: deleteDelay})
		time.Sleep(time.Hour)
		f.requests.Store(0)
		time.Sleep(deleteDelay - time.Hour - time.Minute)
		f.is("0 true", f.requests.Load(), f.Tiers().Remote)
		time.Sleep(3 * time.Minute)
		f.is("0 false", len(f.objects()), f.Tiers().Remote)
	})
	run("a rebuilt manifest restarts the delay", func(t *testing.T, f *tiered) {
		f.trim(2)
		f.upload(5)
		time.Sleep(deleteDelay / 2)
		f.log = f.log[2:]
		f.repairWithout(f.manifest())
		f.is("2", f.Offsets().LogStart)
		all := len(f.objects())
		f.is("1", f.objects()[0].End)
		f.hasObjectsAfter(deleteDelay-time.Second, all)
		f.hasObjectsAfter(time.Second, all-2)
	})
	run("a move to a real disk", func(t *testing.T, f *tiered) {
		f.trim(2)
		time.Sleep(time.Hour)
		disk, err := vfs.OS(t.TempDir())
		must.Succeed(t, err)
		t.Cleanup(func() { must.Succeed(t, errors.Join(f.broker.engine.Close(), disk.Close())) })
		f.options.Volume, err = storage.OpenVolume(disk, storage.VolumeOptions{ClusterID: "c", ID: "disk"})
		must.Succeed(t, err)
		must.Succeed(t, disk.MkdirAll("p"))
		target, err := disk.OpenDir("p")
		must.Succeed(t, err)
		must.Succeed(t, f.Move(t.Context(), storage.MoveOptions{Volume: f.options.Volume, Dir: target}))
		target, err = disk.OpenDir("p")
		must.Succeed(t, err)
		f.Partition, err = f.broker.engine.Take(t.Context(), target, f.options)
		must.Succeed(t, err)
		f.hasObjectsAfter(deleteDelay-time.Hour-time.Second, 4)
		f.hasObjectsAfter(time.Second, 2)
	})
	run("a manifest is lost after disabling", func(t *testing.T, f *tiered) {
		f.set(func(c *storage.Config) { c.Remote.Enabled, c.Remote.DeleteOnDisable = false, true })
		f.upload(5, 6, 7)
		f.trim(5)
		must.Succeed(t, f.Handover(t.Context()))
		synctest.Wait()
		must.Succeed(t, f.dir().Remove(f.manifest()))
		f.options.Repair = true
		f.delayBy(deleteDelay)
		f.tier()
		if !bytes.Contains(f.consume(1000), slices.Concat(f.log[5:]...)) {
			t.Error("local records are lost")
		}
		f.is("-1", f.Tiers().TieredEnd)
		f.hasObjectsAfter(deleteDelay, 0)
	})
	run("a rollback drops the history", func(t *testing.T, f *tiered) {
		f.trim(2)
		must.Succeed(t, f.Handover(t.Context()))
		synctest.Wait()
		rewriteWithoutHistory(t, f.dir(), f.manifest())
		time.Sleep(deleteDelay)
		f.delayBy(deleteDelay)
		f.hasObjectsAfter(0, 4)
		f.hasObjectsAfter(deleteDelay, 2)
	})
}

// rewriteWithoutHistory decodes a manifest as v0.0.6 does, and stores what that release knows.
func rewriteWithoutHistory(t *testing.T, dir vfs.Dir, name string) {
	data, err := vfs.ReadFile(dir, name, 1<<20)
	must.Succeed(t, err)
	var file struct {
		Version  int                        `json:"version"`
		Checksum string                     `json:"checksum"`
		Body     map[string]json.RawMessage `json:"body"`
	}
	must.Succeed(t, json.Unmarshal(data, &file))
	if file.Version != 4 || !strings.Contains(string(file.Body["remote"]), "logStarts") {
		t.Fatalf("want version 4 and a history: %s", data)
	}
	var known struct {
		LocalStart int64               `json:"localStart"`
		LastUpload int64               `json:"lastUpload"`
		Runs       []logtool.RemoteRun `json:"runs"`
	}
	must.Succeed(t, json.Unmarshal(file.Body["remote"], &known))
	file.Body["remote"], _ = json.Marshal(known)
	body, _ := json.Marshal(file.Body)
	file.Checksum = fmt.Sprintf("%08x", crc32.Checksum(body, crc32.MakeTable(crc32.Castagnoli)))
	data, _ = json.Marshal(file)
	must.Succeed(t, vfs.WriteFileAtomic(dir, name, data))
}
