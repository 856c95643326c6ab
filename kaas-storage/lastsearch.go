package storage

import (
	"context"

	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
)

// lastSearch is the latest search by time that has found a local record. Monitors ask all partitions
// for their oldest or newest record again and again, and each search would open an idle one's files.
//
// The result comes from verified batches, and appends cannot change it. Only the removal of records
// can, which changes the logFront.
type lastSearch struct {
	front     logFront // from before the search, so a removal during it makes the result unusable
	ms, limit int64
	found     TimestampOffset
}

// logFront changes whenever a local record is removed, and never returns to an earlier value: the log
// start only rises, and every compaction and local retention takes the first segment.
type logFront struct {
	start   int64
	segment logdir.SegmentName
}

func (p *Partition) front() logFront {
	front := logFront{start: p.logStart.Load()}
	if segments := *p.segments.Load(); len(segments) > 0 {
		front.segment = segments[0].Log.Name
	}
	return front
}

// answers reports whether a search would find the same record. No earlier one has a timestamp from
// s.ms on, so that holds for every time up to the record's own.
func (s *lastSearch) answers(front logFront, ms, limit int64) bool {
	return s != nil && s.front == front && s.limit <= limit && s.ms <= ms && ms <= s.found.Timestamp
}

// searchLocal is OffsetForTimestamp for the local segments.
func (p *Partition) searchLocal(ctx context.Context, ms, limit int64) (TimestampOffset, error) {
	front := p.front()
	if last := p.lastSearch.Load(); last.answers(front, ms, limit) && ctx.Err() == nil && p.Err() == nil {
		return last.found, nil
	}
	found, err := p.lookUp(ctx, func() (TimestampOffset, error) { return p.firstSince(ctx, ms, limit) })
	if err == nil && found.Offset >= 0 {
		p.lastSearch.Store(&lastSearch{front, ms, limit, found})
	}
	return found, err
}
