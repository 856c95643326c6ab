package enginetest_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/remote"
	"github.com/kaas-rs/kaas/kaas-storage/remote/remotetest"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// readLoaded reads as one request of a broker does.
func readLoaded(t *testing.T, p *storage.Partition, offset int64, o storage.ReadOptions) *storage.Section {
	t.Helper()
	o.Loads = &storage.Loads{MaxWait: time.Minute}
	section, err := p.Read(offset, o)
	if errors.Is(err, storage.ErrNotCached) {
		o.Loads.Wait(t.Context())
		section, err = p.Read(offset, o)
	}
	must.Succeed(t, err)
	return section
}

// spellOut releases the section.
func spellOut(t *testing.T, section *storage.Section) string {
	t.Helper()
	if section == nil {
		return "nothing"
	}
	defer section.Release()
	data := make([]byte, section.Size())
	_, err := section.ReadAt(data, 0)
	must.Succeed(t, err)
	aborted, err := section.Aborted()
	must.Succeed(t, err)
	return fmt.Sprintf("more %t, aborted %v, %x", section.More(), aborted, data)
}

func TestLoadedReadsEqualDirectOnes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBench(t, vfs.NewMem(64<<20), storage.Options{RetentionInterval: -1})
		b.config.SegmentBytes = 6000
		p, random := b.take(), rand.New(rand.NewPCG(4, 7))
		for id := range int64(60) {
			sendTransactional(t, p, id, 0)
			appendDurable(t, p, records(t, "r", 1+random.IntN(40), time.Now().UnixMilli()))
			if id != 50 {
				must.Succeed(t, sendMarker(t, p, id, id%3 == 0, id+1).WaitDurable(t.Context()))
			}
		}
		must.Succeed(t, p.Handover(t.Context()))
		p = b.take()
		for range 1000 {
			offset, o := random.Int64N(p.Offsets().LogEnd+1), storage.ReadOptions{
				MaxBytes: random.IntN(1 << random.IntN(14)), AtLeastOneBatch: random.IntN(2) == 0,
				NoPartialFirstBatch: random.IntN(2) == 0, Committed: random.IntN(2) == 0,
			}
			got := spellOut(t, readLoaded(t, p, offset, o))
			direct, err := p.Read(offset, o)
			must.Succeed(t, err)
			if want := spellOut(t, direct); got != want {
				t.Fatalf("offset %d with %+v:\n got %s\nwant %s", offset, o, got, want)
			}
		}
	})
}

func TestLoadDoesNotServeDeletedRecords(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newBench(t, vfs.NewMem(1<<20), storage.Options{}).take()
		appendDurable(t, p, records(t, "r", 3, 1))
		time.Sleep(10 * time.Second)
		o := storage.ReadOptions{MaxBytes: 1000, Loads: &storage.Loads{}}
		_, before := p.Read(0, o)
		synctest.Wait()
		_, err := p.DeleteRecords(t.Context(), 1)
		must.Succeed(t, err)
		if _, after := p.Read(0, o); !errors.Is(before, storage.ErrNotCached) || !errors.Is(after, storage.ErrOffsetOutOfRange) {
			t.Errorf("before the deletion: %v; after it: %v", before, after)
		}
	})
}

func TestReadAtTheTailNeedsNoLoad(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newBench(t, vfs.NewMem(1<<20), storage.Options{TailCacheBytes: 1 << 20}).take()
		appendDurable(t, p, records(t, "r", 1, 1))
		time.Sleep(time.Minute)
		readLoaded(t, p, 1, storage.ReadOptions{MaxBytes: 1000})
		appendDurable(t, p, records(t, "r", 1, 1))
		allocations := func(loads *storage.Loads) float64 {
			return testing.AllocsPerRun(100, func() {
				section, err := p.Read(1, storage.ReadOptions{MaxBytes: 1000, Loads: loads})
				must.Succeed(t, err)
				section.Release()
			})
		}
		var loads storage.Loads
		if with, without := allocations(&loads), allocations(nil); with > without || loads.Started() {
			t.Errorf("%v allocations instead of %v; a load has started: %t", with, without, loads.Started())
		}
	})
}

func TestCallsOfASmallColdPartition(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newJournalBroker(t, newJournalServer(), "a", storage.Options{RetentionInterval: -1})
		p := b.take("p")
		for i := range int64(10) {
			appendDurable(t, p, records(t, strings.Repeat("r", 5000), 1, i))
		}
		must.Succeed(t, p.Handover(t.Context()))
		p, _ = b.takeCounted("p")
		time.Sleep(time.Minute + time.Second/2)
		expectCalls(t, "time lookup", b.tally(func() {
			if found, err := p.OffsetForTimestamp(t.Context(), 7, 10); err != nil || found.Offset != 7 {
				t.Errorf("found %+v: %v", found, err)
			}
		}), "1 open, 1 open parent, 1 read, 1 size, 1 close")
		time.Sleep(time.Minute)
		expectCalls(t, "fetch, whose second and third reads are from the page cache", b.tally(func() {
			readLoaded(t, p, 0, storage.ReadOptions{MaxBytes: 1 << 20, Committed: true}).Release()
		}), "1 open, 1 open parent, 3 read")
	})
}

func TestAbandonedLoadClosesItsFile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newJournalBroker(t, newJournalServer(), "a", storage.Options{RetentionInterval: -1})
		p := b.take("p")
		appendDurable(t, p, records(t, "r", 1, 1))
		must.Succeed(t, p.Handover(t.Context()))
		p, _ = b.takeCounted("p")
		time.Sleep(time.Second / 2)
		for _, lengthCheck := range []string{", 1 size", ""} {
			time.Sleep(2 * time.Minute)
			expectCalls(t, "load", b.tally(func() {
				_, _ = p.Read(0, storage.ReadOptions{MaxBytes: 1000, Loads: &storage.Loads{}})
				synctest.Wait()
			}), "1 open, 1 open parent, 3 read"+lengthCheck)
		}
	})
}

func TestFailedRemoteLoadIsRepeatedAfterABackoff(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newTiered(t)
		f.upload(1, 2)
		f.store.Set(func(context.Context, remotetest.Op) error { return remote.ErrNotFound })
		_, err := f.section(0)
		f.refuses(err, storage.ErrRemote)
		f.store.Set(nil)
		changed := make(chan struct{}, 1)
		synctest.Wait()
		defer f.Watch(changed)()
		_, err = f.section(0)
		f.refuses(err, storage.ErrRemote)
		<-changed
		f.serves(f.log...)
	})
}

func TestLoadThatDoesNotFitIsKeptForTheNextRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newBench(t, vfs.NewMem(1<<20), storage.Options{}).take()
		appendDurable(t, p, records(t, "r", 3, 1))
		time.Sleep(10 * time.Second)
		read := func(maxBytes int) (*storage.Section, error) {
			return p.Read(0, storage.ReadOptions{MaxBytes: maxBytes, NoPartialFirstBatch: true, Loads: &storage.Loads{}})
		}
		_, _ = read(1000)
		synctest.Wait()
		if section, err := read(10); section != nil || err != nil {
			t.Fatalf("10 bytes: %v, %v", section, err)
		}
		section, err := read(1000)
		must.Succeed(t, err)
		section.Release()
	})
}
