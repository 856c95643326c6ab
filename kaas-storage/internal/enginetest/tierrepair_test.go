package enginetest_test

import (
	"bytes"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/storagetest"
)

// repairWithout requires that the loss of these files costs no record, also after the next upload.
func (f *tiered) repairWithout(names ...string) {
	f.t.Helper()
	must.Succeed(f.t, f.Handover(f.t.Context()))
	synctest.Wait()
	for _, name := range names {
		must.Succeed(f.t, f.dir().Remove(name))
	}
	f.restart()
	f.options.Repair = true
	f.take()
	for range 2 {
		if got, want := f.consume(1000), slices.Concat(f.log...); !bytes.HasPrefix(got, want) {
			f.t.Fatalf("\n got %x\nwant %x", got, want)
		}
		f.tier()
	}
}

func TestLostManifestOfARestoredLog(t *testing.T) {
	for name, c := range map[string]struct {
		storedStart int64
		evicted     []string
	}{
		"the store has its beginning": {evicted: []string{"00000000000000000000.00000065.log"}},
		"the store begins after it":   {storedStart: 4},
	} {
		inBubble(t, name, func(t *testing.T) {
			f := newTiered(t)
			f.upload(1, 2, 3, 4, 5)
			_, err := f.DeleteRecords(t.Context(), c.storedStart)
			must.Succeed(t, err)
			f.upload(6)
			abandoned := f.objects()

			// A snapshot of the first two records, which a later leader continues.
			f.create("restored", storage.InitPartition)
			f.log, f.options.RemotePrefix = nil, "p/"
			f.add(storagetest.Stamped(t, 1))
			f.add(storagetest.Stamped(t, 2))
			must.Succeed(t, f.Handover(t.Context()))
			f.take()
			f.add(storagetest.Stamped(t, 30))

			f.repairWithout(append(c.evicted, f.manifest())...)
			f.is("1000000004 []", f.Offsets().LogEnd, f.Repaired().Lost) // a log without a manifest jumps
			for _, object := range abandoned {
				f.is("true", slices.Contains(f.objects(), object))
			}
		})
	}
}

func TestLostManifestOfARepairedLog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newTiered(t)
		f.set(func(c *storage.Config) { c.Remote.LocalRetentionBytes = -1 })
		f.upload(1, 2, 3)
		f.repairWithout("00000000000000000001.00000065.log")
		f.options.Config.Remote.LocalRetentionBytes = 0
		f.repairWithout(f.manifest())
	})
}

// Once tiering is disabled, the store's copy of a record is about to be deleted.
func TestRepairDoesNotCountOnRemoteRecordsThatAreDropped(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newTiered(t)
		f.set(func(c *storage.Config) { c.Remote.LocalRetentionBytes = -1 })
		f.upload(1, 2, 3)
		must.Succeed(t, f.Handover(t.Context()))
		synctest.Wait()
		must.Succeed(t, f.dir().Remove("00000000000000000001.00000065.log"))
		f.options.Config.Remote.Enabled = false
		f.options.Config.Remote.DeleteOnDisable = true
		f.options.Repair = true
		f.take()
		f.is("[{1 1}]", f.Repaired().Lost)
	})
}
