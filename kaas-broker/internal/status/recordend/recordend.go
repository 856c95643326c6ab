// Package recordend finds the end of the committed records in quiet partitions. Many clients never
// commit past the transaction markers and aborted records after it, so their lag stays above 0.
package recordend

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const (
	passInterval = 10 * time.Second
	// searchInterval limits the load on the file server after a takeover of many partitions.
	searchInterval = 50 * time.Millisecond
	// maxWindow ends a search after about two million offsets.
	maxWindow = 1 << 20
	readBytes = 64 << 10
)

// Tracker remembers the results. Its zero value is ready, and is safe for concurrent use.
type Tracker struct {
	results sync.Map // a result by *storage.Partition
}

type result struct{ end, highWatermark int64 }

// End returns the offset after which a partition has no committed record, if that is known to be
// below the high watermark. It reads no file.
func (t *Tracker) End(p *storage.Partition) (end int64, known bool) {
	r, current := t.lookUp(p)
	return r.end, current && r.end < r.highWatermark
}

func (t *Tracker) lookUp(p *storage.Partition) (r result, current bool) {
	value, _ := t.results.Load(p)
	r, _ = value.(result)
	return r, r.highWatermark == p.Offsets().HighWatermark
}

// Run searches a partition once whenever it has become quiet, until ctx ends.
func (t *Tracker) Run(ctx context.Context, partitions func() []*storage.Partition) {
	var previous map[*storage.Partition]int64
	for retry.Sleep(ctx, passInterval) == nil {
		stable := map[*storage.Partition]int64{}
		for _, p := range partitions() {
			bounds := p.Offsets()
			stable[p] = bounds.LastStable
			if _, current := t.lookUp(p); current || previous[p] != bounds.HighWatermark {
				continue
			}
			// The next pass repeats a failed search. A hung one must not delay the shutdown.
			_ = vfs.BoundedCall{}.Run(ctx, func() error { return t.search(p, bounds) })
			if retry.Sleep(ctx, searchInterval) != nil {
				return
			}
		}
		for p := range previous {
			if _, led := stable[p]; !led {
				t.results.Delete(p)
			}
		}
		previous = stable
	}
}

// search goes back through the local log in growing windows. It usually reads one batch header.
func (t *Tracker) search(p *storage.Partition, bounds storage.Offsets) (err error) {
	start, end := max(bounds.LogStart, p.Tiers().LocalStart), bounds.HighWatermark
	for window := int64(1); end > start && window <= maxWindow; window *= 2 {
		from := max(start, end-window)
		if end, err = endWithin(p, from, end); err != nil {
			return err
		}
		if end > from {
			break
		}
	}
	t.results.Store(p, result{end, bounds.HighWatermark})
	return nil
}

// endWithin returns the offset after the last committed batch in [from, to), or else from.
func endWithin(p *storage.Partition, from, to int64) (int64, error) {
	end, buffer := from, make([]byte, 4096)
	for next := from; next < to; {
		section, err := p.Read(next, storage.ReadOptions{MaxBytes: readBytes, AtLeastOneBatch: true, Committed: true})
		if section == nil {
			return end, err
		}
		began := next
		aborted, err := section.Aborted()
		if err == nil {
			err = p.ScanHeaders(section, buffer, func(header batch.Batch, _, _ int64) bool {
				if next = header.LastOffset() + 1; header.BaseOffset() < to && isCommitted(header, aborted) {
					end = next
				}
				return next < to
			})
		}
		section.Release()
		if err != nil || next == began { // an unreadable batch may have records
			return to, err
		}
	}
	return end, nil
}

func isCommitted(header batch.Batch, aborted []storage.AbortedTransaction) bool {
	return !header.Control() && header.Count() > 0 && !slices.ContainsFunc(aborted, func(a storage.AbortedTransaction) bool {
		return a.ProducerID == header.ProducerID() && a.FirstOffset <= header.BaseOffset() && header.BaseOffset() <= a.LastOffset
	})
}
