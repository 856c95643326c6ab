package slot

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
)

// noteGrowthLocked wakes trimming when the log is worth it.
func (s *Slot) noteGrowthLocked() {
	if !s.live.hasGrown(s.trimBytes) {
		return
	}
	select {
	case s.grown <- struct{}{}:
	default:
	}
}

// trimWhenGrown runs until the slot is closed or lost.
func (s *Slot) trimWhenGrown() {
	for {
		select {
		case <-s.ctx.Done():
			return
		case <-s.partition.Done():
			return
		case <-s.grown:
		}
		if err := s.trimIfGrown(s.ctx); err != nil && !errors.Is(err, ErrClosed) && s.partition.Err() == nil {
			s.log.Warn().Err(err).Str("partition", s.partition.Label()).Msg("coordinator partition could not be trimmed")
		}
	}
}

func (s *Slot) trimIfGrown(ctx context.Context) error {
	s.mu.Lock()
	grown := s.live.hasGrown(s.trimBytes)
	s.live.epochs = 0 // worth one attempt, because each failure makes the log longer
	s.mu.Unlock()
	if !grown {
		return nil
	}
	return s.Trim(ctx)
}

// Trim appends again, from memory, what is still live, and then removes the log's front. It runs
// by itself when the log has grown to two to four times the live state. A crash at any point leaves
// a log with the same state.
func (s *Slot) Trim(ctx context.Context) error {
	s.trimming.Lock()
	defer s.trimming.Unlock()
	s.mu.Lock()
	end, size, live := s.Next(), s.live.log, s.live.all()
	before, ready := s.live.estimate()
	s.mu.Unlock()
	if !ready {
		return errors.New("trim: the slot's owner is not ready")
	}
	slices.SortFunc(live, func(a, b written) int { return cmp.Compare(a.offset, b.offset) })
	carried, err := s.carry(ctx, s.liveRecords(live))
	if err != nil {
		return fmt.Errorf("trim below offset %d: %w", end, err)
	}
	s.mu.Lock()
	barrier := s.Barrier()
	s.mu.Unlock()
	if err := barrier.Wait(ctx); err != nil {
		return fmt.Errorf("trim: %w", err)
	}
	// Every live key is durable at or above end now, so that nothing below is needed by any future
	// leader of the slot.
	if _, err := s.partition.DeleteRecords(ctx, end); err != nil {
		return fmt.Errorf("trim: %w", err)
	}
	s.mu.Lock()
	after, _ := s.live.estimate()
	s.live.log -= size
	s.live.scale = max(1, float64(carried)/float64(max(before, after, 1)))
	s.mu.Unlock()
	return nil
}

// carryBytes is about how much is appended again each time that the lock is taken. The slot's
// batch.Builder keeps a buffer of that size, and would grow a larger one anew for each batch.
const carryBytes = 8 << 10

// unsyncedBytes bounds what a trim queues in memory, ahead of the clients' commits.
const unsyncedBytes = 1 << 20

// liveRecords yields the records of the keys that have not been written since, and the owner's.
func (s *Slot) liveRecords(live []written) iter.Seq2[Record, error] {
	return func(yield func(Record, error) bool) {
		for _, w := range live {
			if at, found := s.live.keys[w.key]; found && at.offset == w.offset && !yield(Record{Key: w.key, Value: at.value}, nil) {
				return
			}
		}
		if s.live.owner != nil {
			s.live.owner.Records()(yield)
		}
	}
}

// carry appends each record before it releases the lock under which it was read, so that it
// replaces no later one. It returns the bytes that it has written.
func (s *Slot) carry(ctx context.Context, live iter.Seq2[Record, error]) (carried int64, _ error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	var records []Record
	var size, synced int64
	flush := func() error {
		before := s.live.log
		pending, err := s.Append(records...)
		records, size, carried = records[:0], 0, carried+s.live.log-before
		s.mu.Unlock()
		defer s.mu.Lock()
		if err == nil && carried-synced >= unsyncedBytes {
			synced, err = carried, pending.Wait(ctx)
		}
		return cmp.Or(err, context.Cause(ctx))
	}
	for r, err := range live {
		records, size = append(records, r), size+int64(recordBytes(r))
		if err == nil && size >= carryBytes {
			err = flush()
		}
		if err != nil {
			return 0, err
		}
	}
	err := flush()
	return carried, err
}
