package enginetest_test

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/internal/manifest"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/fileserver"
)

func (b *bench) storedManifest() *manifest.Manifest {
	b.t.Helper()
	dir := b.dir()
	defer dir.Close()
	_, m, err := manifest.ReadHighest(dir)
	must.Succeed(b.t, err)
	return m
}

// dropTable leaves the manifest as v0.0.7 writes it.
func (b *bench) dropTable() {
	m, dir := b.storedManifest(), b.dir()
	defer dir.Close()
	m.Segments = nil
	_, err := m.Write(dir)
	must.Succeed(b.t, err)
}

func (b *bench) openVolume() *storage.Volume {
	v, err := storage.OpenVolume(b.fs, storage.VolumeOptions{ClusterID: "c", ID: "v"})
	must.Succeed(b.t, err)
	return v
}

func (b *bench) takeAs(o storage.TakeOptions) *storage.Partition {
	b.t.Helper()
	o.Config = b.config
	p, err := b.engine.Take(b.t.Context(), b.dir(), o)
	must.Succeed(b.t, err)
	return p
}

// agedLog has a segment for each batch, and an abort in every five. Its first half is compacted,
// and its last record has the timestamp agedLogEnd.
func agedLog(t *testing.T, filesystem vfs.FS, segments, perEpoch int) *bench {
	b := newBench(t, filesystem, storage.Options{RetentionInterval: -1, CompactionInterval: -1})
	b.config.SegmentBytes, b.config.Compact = 1, true
	p := b.take()
	for n := 5; n <= segments; n += 5 {
		sendTransactional(t, p, int64(n), 0)
		sendMarker(t, p, int64(n), false, 1)
		for _, key := range []int{0, n, n + 1} {
			appendDurable(t, p, keyed(t, fmt.Sprint(key, "=v")))
		}
		if n == segments/2 {
			must.Succeed(t, p.Compact(t.Context()))
		}
		if n%perEpoch == 0 {
			must.Succeed(t, p.Handover(t.Context()))
			p = b.take()
		}
	}
	appendDurable(t, p, stamped(t, agedLogEnd))
	synctest.Wait()
	must.Succeed(t, p.Handover(t.Context()))
	synctest.Wait()
	return b
}

const agedLogEnd = 1 << 50

// leadOnce returns the file calls of a takeover, searches by time, a read and a handover.
func leadOnce(t *testing.T, b *bench, f *faulty) int64 {
	var calls atomic.Int64
	volume := b.openVolume()
	f.set(func(op vfs.Op) error {
		if op.After {
			calls.Add(1)
		}
		return nil
	})
	defer f.clear()
	p := b.takeAs(storage.TakeOptions{Volume: volume})
	last := p.Offsets().LogEnd - 1
	newest, err := p.MaxTimestampOffset(t.Context(), math.MaxInt64)
	if found := lookUp(t, p, agedLogEnd); err != nil || found != newest || found.Offset != last || len(readAll(t, p, last)) != 1 {
		t.Errorf("found %+v and %+v, want offset %d: %v", found, newest, last, err)
	}
	synctest.Wait()
	must.Succeed(t, p.Handover(t.Context()))
	synctest.Wait()
	return calls.Load()
}

func TestCallsOfALeaderDoNotGrowWithItsSegments(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFaulty(1 << 30)
		young := leadOnce(t, agedLog(t, f, 10, 10), f)
		f = newFaulty(1 << 30)
		b := agedLog(t, f, 1000, 10)
		old := leadOnce(t, b, f)
		if m := b.storedManifest(); len(m.Segments) != 1001 || len(m.Chain) != 52 {
			t.Errorf("%d rows, and %d epochs of which 52 are not compacted", len(m.Segments), len(m.Chain))
		}
		b.dropTable()
		upgrading, upgraded := leadOnce(t, b, f), leadOnce(t, b, f)
		t.Logf("10 segments: %d calls; 1,000: %d; without a table: %d, then %d", young, old, upgrading, upgraded)
		if 2*max(old, upgraded) > 3*young || upgrading < 1000 {
			t.Error("the table does not bound the calls")
		}
	})
}

func TestTruncatedSegmentWithARowIsDamage(t *testing.T) {
	for name, filesystem := range map[string]func() vfs.FS{
		"local": func() vfs.FS { return vfs.NewMem(16 << 20) },
		"shared": func() vfs.FS {
			return fileserver.New(fileserver.Policy{OldPage: func() bool { return false }}).Client("a").Process("a")
		},
	} {
		for row, kind := range []string{"compacted", "rolled", "last of its epoch"} {
			for _, quarters := range []int64{0, 2, 3} { // of two batches
				inBubble(t, fmt.Sprint(name, "/", kind, "/", quarters), func(t *testing.T) { truncateSegment(t, filesystem(), row, quarters) })
			}
		}
	}
}

func truncateSegment(t *testing.T, filesystem vfs.FS, index int, quarters int64) {
	b := newBench(t, filesystem, storage.Options{RetentionInterval: -1, CompactionInterval: -1})
	b.config.SegmentBytes, b.config.Compact = 200, true
	p := b.take()
	for i := range 8 {
		appendDurable(t, p, keyed(t, fmt.Sprint(i, "=v")))
		if i == 2 {
			must.Succeed(t, p.Compact(t.Context()))
		}
		if i == 5 {
			must.Succeed(t, p.Handover(t.Context()))
			p = b.take()
		}
	}
	must.Succeed(t, p.Handover(t.Context()))
	row := b.storedManifest().Segments[index]
	left := row.Bytes * quarters / 4
	b.shorten(row.Name().String(), left)

	p = b.take()
	if left > 0 {
		section, err := p.Read(row.Base, storage.ReadOptions{MaxBytes: 1 << 20})
		must.Succeed(t, err)
		if section.Size() != row.Bytes/2 { // the batch that is whole
			t.Errorf("a section of %d bytes from a file of %d", section.Size(), left)
		}
		section.Release()
	}
	if _, err := p.Read(row.Base+1, storage.ReadOptions{MaxBytes: 1 << 20}); !isCorruption(err) || p.Damage() == nil {
		t.Errorf("read of a lost record: %v; damage: %v", err, p.Damage())
	}
	if err := p.Compact(t.Context()); !isCorruption(err) {
		t.Errorf("compaction: %v", err)
	}
	must.Succeed(t, p.Handover(t.Context()))
	b.expectNoSnapshot(b.take())

	p = b.takeAs(storage.TakeOptions{Repair: true})
	if got, want := readKeyed(t, p, 0), 6+int(quarters/2); len(got) != want || p.Damage() != nil {
		t.Errorf("after the repair: %v, want %d records; damage: %v", got, want, p.Damage())
	}
}

func (b *bench) shorten(name string, size int64) {
	synctest.Wait()
	dir := b.dir()
	defer dir.Close()
	data, err := vfs.ReadFile(dir, name, 1<<20)
	must.Succeed(b.t, err)
	must.Succeed(b.t, vfs.WriteFileAtomic(dir, name, data[:size]))
}

func (b *bench) expectNoSnapshot(p *storage.Partition) {
	b.t.Helper()
	if _, err := b.cutNow(p, "snapshot").Link(b.t.Context(), p); !isCorruption(err) || p.Damage() == nil {
		b.t.Errorf("snapshot: %v; damage: %v", err, p.Damage())
	}
	synctest.Wait()
}

func TestTruncatedTransactionIndexWithARowIsDamage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := agedLog(t, vfs.NewMem(16<<20), 10, 10)
		b.shorten(b.storedManifest().Aborted.Names()[1].String(), 0)
		p := b.take()
		b.expectNoSnapshot(p)
		if aborted, err := p.AbortedIn(5, 6); !isCorruption(err) {
			t.Errorf("aborted: %v, %v", aborted, err)
		}
	})
}

func TestSuspendedPartitionKeepsItsRowsAndChecksums(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFaulty(64 << 20)
		b := agedLog(t, f, 10, 10)
		p, before := b.takeAs(storage.TakeOptions{Volume: b.openVolume()}), b.storedManifest()
		f.set(func(op vfs.Op) error {
			if op.Kind == vfs.OpSync && strings.HasSuffix(op.Name, logdir.LogSuffix) {
				return syscall.EDQUOT
			}
			return nil
		})
		if _, err := fillUp(t, p); !errors.Is(err, storage.ErrStorageFull) {
			t.Fatal(err)
		}
		_, err := p.DeleteRecords(t.Context(), 1)
		must.Succeed(t, err)
		if m := b.storedManifest(); len(m.Segments) != len(before.Segments)-1 || !slices.Equal(m.Aborted.Names(), before.Aborted.Names()) {
			t.Errorf("rows %v, checksums %v", m.Segments, m.Aborted)
		}
	})
}

func TestCommitWhileManyTakeoversHang(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newJournalBroker(t, newJournalServer(), "a", storage.Options{})
		p := b.take("healthy")
		for range 9 {
			b.beginFailover()
		}
		began := time.Now()
		if appendDurable(t, p, records(t, "r", 1, 1)); time.Since(began) > time.Second {
			t.Errorf("the commit waited %v", time.Since(began))
		}
	})
}

func TestTakeoverThatWaitsForAPermitSharesTheProgress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFaulty(64 << 20)
		b := agedLog(t, f, 100, 50)
		b.dropTable()
		volume, err := storage.OpenVolume(f, storage.VolumeOptions{ClusterID: "c", ID: "v", Slots: 2})
		must.Succeed(t, err)
		var hangs atomic.Bool
		f.set(func(op vfs.Op) error {
			if op.Kind == vfs.OpStat {
				for time.Sleep(100 * time.Millisecond); hangs.Load(); {
					time.Sleep(time.Second)
				}
			}
			return nil
		})
		var reports [2]atomic.Int32
		for i := range reports {
			go b.takeAs(storage.TakeOptions{Volume: volume, Progress: func(int, int) { reports[i].Add(1) }})
			synctest.Wait()
		}
		advance(5500 * time.Millisecond)
		hangs.Store(true)
		advance(time.Minute)
		if running, waiting := reports[0].Load(), reports[1].Load(); running != 6 || waiting != 6 {
			t.Errorf("%d and %d reports, want 6 before the hang", running, waiting)
		}
		hangs.Store(false)
		advance(time.Minute)
	})
}
