package ownership

import (
	"context"
	"errors"
	"io"
	"sync"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage"
)

const inheritedReadBytes = 1 << 20

var errReadUnderWay = errors.New("another commit is reading the records")

// inheritedRecords reads what earlier leaders have written of the open transactions, so that the
// engine finds its damage. Such a leader may have known of damage, and died before it could store that.
//
// All transactions share the work, and a read that is interrupted continues where it stopped.
type inheritedRecords struct {
	mu sync.Mutex
	// Everything from readFrom on has been read, if finished is set.
	readFrom int64
	finished bool
	// The pass under way has read from passFrom up to next, if running is set.
	passFrom int64
	next     int64
	running  bool
}

// read returns nil when the earlier leaders' batches have been read, from an offset on.
func (r *inheritedRecords) read(ctx context.Context, p *storage.Partition, from int64) error {
	if p.EpochForOffset(from) == p.Epoch() {
		return nil
	}
	if !r.mu.TryLock() {
		return errReadUnderWay
	}
	defer r.mu.Unlock()
	for !r.finished || from < r.readFrom {
		if !r.running {
			r.passFrom = from
			r.next = from
			r.running = true
		}
		if err := r.finishPass(ctx, p); err != nil {
			return err
		}
		r.readFrom = r.passFrom
		r.finished = true
		r.running = false
	}
	return nil
}

func (r *inheritedRecords) finishPass(ctx context.Context, p *storage.Partition) error {
	for {
		offsets := p.Offsets()
		r.next = max(r.next, offsets.LogStart)
		metLastPass := r.finished && r.next >= r.readFrom
		if metLastPass || r.next >= offsets.HighWatermark || p.EpochForOffset(r.next) == p.Epoch() {
			return nil
		}
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		next, err := readBatches(p, r.next, offsets.HighWatermark)
		if damageOf(err) != nil {
			// A transaction that began after the damage must not wait for this pass.
			r.running = false
		}
		if err != nil {
			return err
		}
		r.next = next
	}
}

// readBatches returns the offset after the whole batches of one section, or end if there is none.
func readBatches(p *storage.Partition, offset, end int64) (next int64, _ error) {
	section, err := p.Read(offset, storage.ReadOptions{MaxBytes: inheritedReadBytes, AtLeastOneBatch: true})
	if err != nil || section == nil {
		return end, err
	}
	defer section.Release()
	data := make([]byte, section.Size())
	if _, err := io.ReadFull(io.NewSectionReader(section, 0, int64(len(data))), data); err != nil {
		return offset, err
	}
	next = offset
	for {
		b, rest, err := batch.Next(data)
		switch {
		case err != nil && next > offset: // the section may end inside a batch
			return next, nil
		case err != nil:
			return offset, err
		}
		next = max(next, b.LastOffset()+1)
		data = rest
	}
}
