package slot

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime"
	"sync"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage"
)

// yieldInterval is how many records a replay applies before it yields the CPU. Otherwise each file
// call of a concurrent takeover would wait for the end of a time slice of 10 ms.
const yieldInterval = 64

const (
	// readBytes is how much of the log is in memory at a time, a larger batch excepted.
	readBytes = 2 << 20
	// pieceReadBytes is the size of the concurrent reads that fetch it from a file server.
	pieceReadBytes = 256 << 10
)

// replay reads the whole log. What is there is durable and owned: the takeover saw to it.
func (s *Slot) replay(ctx context.Context, apply func(Record, int64) error, replayed func(Progress) error) error {
	bounds := s.partition.Offsets()
	next, epoch := bounds.LogStart, int32(-1)
	return s.scan(ctx, bounds.LogStart, bounds.HighWatermark, func(b batch.Batch) error {
		if b.BaseOffset() > next {
			s.gapEnd = b.BaseOffset()
		}
		if b.LeaderEpoch() != epoch {
			epoch = b.LeaderEpoch()
			s.live.epochs++
		}
		next = b.LastOffset() + 1
		s.live.log += int64(len(b))
		err := s.decode(b, bounds.LogStart, func(r Record, offset int64) error {
			if offset%yieldInterval == yieldInterval-1 {
				runtime.Gosched()
			}
			s.live.record(r, offset)
			return apply(r, offset)
		})
		if err != nil || replayed == nil {
			return err
		}
		progress := Progress{Done: float64(next-bounds.LogStart) / float64(bounds.HighWatermark-bounds.LogStart)}
		progress.Records, progress.Bytes = s.Retained()
		return replayed(progress)
	})
}

// KeysAfterLoss returns nil unless Open has found a gap in the log, which only the repair of a
// damaged partition leaves. Then it returns every live key, with true if it was last written before
// the last gap, so that a later value may be lost. The keys of an Owner are not among them. The
// caller holds the slot's lock.
//
// Trimming removes the gap, so such a slot is not trimmed before its next Append.
func (s *Slot) KeysAfterLoss() map[Key]bool {
	if s.gapEnd == 0 {
		return nil
	}
	keys := make(map[Key]bool, len(s.live.keys))
	for key, at := range s.live.keys {
		keys[key] = at.offset < s.gapEnd
	}
	return keys
}

// LossEnd returns the offset after the last gap that Open has found, or 0.
func (s *Slot) LossEnd() int64 { return s.gapEnd }

// scan gives visit each batch that begins in [from, to). The batch is valid during the call.
func (s *Slot) scan(ctx context.Context, from, to int64, visit func(batch.Batch) error) error {
	var buffer []byte
	for from < to {
		if err := context.Cause(ctx); err != nil {
			return err
		}
		section, err := s.partition.Read(from, storage.ReadOptions{MaxBytes: readBytes, AtLeastOneBatch: true})
		if err != nil {
			return err
		}
		if section == nil {
			return fmt.Errorf("log ends at offset %d, before %d: %w", from, to, ErrCorrupt)
		}
		if buffer, err = load(section, buffer); err != nil {
			return fmt.Errorf("read at offset %d: %w", from, err)
		}
		if from, err = visitAll(buffer, from, to, visit); err != nil {
			return err
		}
	}
	return nil
}

func load(section *storage.Section, buffer []byte) ([]byte, error) {
	defer section.Release()
	size := int(section.Size())
	if cap(buffer) < size {
		buffer = make([]byte, size)
	}
	buffer = buffer[:size]
	errs := make([]error, max(size-1, 0)/pieceReadBytes+1)
	read := func(i int) {
		from := i * pieceReadBytes
		_, errs[i] = section.ReadAt(buffer[from:min(from+pieceReadBytes, size)], int64(from))
	}
	var reads sync.WaitGroup
	for i := 1; i < len(errs); i++ {
		reads.Go(func() { read(i) })
	}
	read(0)
	reads.Wait()
	return buffer, cmp.Or(errs...)
}

// visitAll visits whole batches and returns the offset to go on at. The last batch may be cut; the
// next read begins with it.
func visitAll(data []byte, from, to int64, visit func(batch.Batch) error) (int64, error) {
	for from < to {
		b, rest, err := batch.Next(data)
		if errors.Is(err, batch.ErrTruncated) {
			return from, nil
		}
		if err == nil && !b.ValidCRC() {
			err = batch.ErrMalformed
		}
		if err != nil {
			return from, fmt.Errorf("batch at offset %d: %w: %w", from, ErrCorrupt, err)
		}
		if err := visit(b); err != nil {
			return from, err
		}
		from, data = b.LastOffset()+1, rest
	}
	return from, nil
}

// decode gives visit the records of a batch from offset least on.
func (s *Slot) decode(b batch.Batch, least int64, visit func(Record, int64) error) error {
	var last Key
	for r, err := range b.Records(s.decodeCounters, batch.SiteCoordinator, 0) {
		if err != nil {
			return fmt.Errorf("batch at offset %d: %w: %w", b.BaseOffset(), ErrCorrupt, err)
		}
		offset := b.BaseOffset() + int64(r.OffsetDelta)
		if offset < least {
			continue
		}
		key, err := parseKey(r.Key)
		key = key.sharing(last)
		last = key
		if err == nil {
			err = visit(Record{Key: key, Value: r.Value}, offset)
		}
		if err != nil {
			return fmt.Errorf("record at offset %d: %w", offset, corrupt(err))
		}
	}
	return nil
}

// corrupt marks an error that says nothing of its cause.
func corrupt(err error) error {
	if errors.Is(err, storage.ErrFutureVersion) || errors.Is(err, ErrCorrupt) {
		return err
	}
	return fmt.Errorf("%w: %w", ErrCorrupt, err)
}
