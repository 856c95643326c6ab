package journal

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// countingSource is a partition whose sync covers all of its entries.
type countingSource struct{ end, synced, syncs atomic.Int64 }

func (s *countingSource) Synced() int64 { return s.synced.Load() }

func (s *countingSource) SyncTo(context.Context, int64) error {
	s.synced.Store(s.end.Load())
	s.syncs.Add(1)
	return nil
}

// peakObserver records the largest size of a journal.
type peakObserver struct{ size, peak int64 }

func (*peakObserver) Synced(time.Duration)  {}
func (*peakObserver) Checked(time.Duration) {}

func (o *peakObserver) Resized(delta int64) {
	o.size += delta
	o.peak = max(o.peak, o.size)
}

func TestJournalGrowsOnlyForLargeEntriesOfManyPartitions(t *testing.T) {
	const maxBytes, growTo, rounds = 256 << 10, 2 << 20, 256
	for _, c := range []struct {
		name              string
		sources, entry    int
		growTo            int64
		largest           int64
		entriesForOneSync int64
	}{
		{"large entries of many partitions", 20, 1 << 10, growTo, growTo, entriesPerSource / 2},
		{"more than fit", 100, 1 << 10, growTo, growTo, 10},
		{"small entries", 20, 100, growTo, maxBytes, entriesPerSource / 2},
		{"few partitions", 2, 1 << 10, growTo, maxBytes, entriesPerSource / 2},
		{"no growth", 20, 1 << 10, 0, maxBytes, 5},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				observer := new(peakObserver)
				options := Options{FileBytes: maxBytes / 8, MaxBytes: maxBytes, GrowTo: c.growTo, Deadline: time.Minute, Observer: observer}
				sources := make([]countingSource, c.sources)
				appendInTurn(t, options, sources, c.entry, rounds)
				if observer.peak > c.largest {
					t.Errorf("the journal had %d bytes, want at most %d", observer.peak, c.largest)
				}
				if syncs := sources[0].syncs.Load(); syncs == 0 || syncs > rounds/c.entriesForOneSync {
					t.Errorf("%d entries of a partition took %d syncs, want 1 to %d", rounds, syncs, rounds/c.entriesForOneSync)
				}
			})
		})
	}
}

// appendInTurn gives each source one entry in each round, and lets trimming finish in between.
func appendInTurn(t *testing.T, o Options, sources []countingSource, size int, rounds int64) {
	t.Helper()
	root, err := vfs.NewMem(64 << 20).OpenDir(".")
	if err != nil {
		t.Fatal(err)
	}
	w, err := Create(root, "owner", o)
	if err != nil {
		t.Fatal(err)
	}
	go w.Run()
	defer synctest.Wait()
	defer w.Close(context.Canceled)
	batches := [][]byte{make([]byte, size)}
	for range rounds {
		for i := range sources {
			entry := Entry{End: sources[i].end.Add(1)}
			commit := w.Append(&sources[i], entry, batches)
			if commit == nil {
				t.Fatalf("the journal has refused entry %d: %v", entry.End, w.Err())
			}
			synctest.Wait()
		}
	}
}
