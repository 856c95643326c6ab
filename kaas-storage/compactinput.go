package storage

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage/internal/compaction"
	"github.com/kaas-rs/kaas/kaas-storage/internal/segment"
)

// compactionCandidate is the beginning of a log that may be compacted.
type compactionCandidate struct {
	inputs     []*segment.Segment
	firstDirty int64 // first offset that no compaction has seen
	clean      int64 // bytes
	dirty      int64
}

// compactable chooses the inputs of a compaction that would begin now: from the first segment on
// those that are closed, and not the last one with records; synced, checked and decided; and,
// unless compaction has seen them, old enough.
//
// Not the last one: a log that ended in a gap would keep readers waiting who want to come to its
// end. It is, or was, the one that the recovery point is in, too.
func (p *Partition) compactable(now time.Time) (compactionCandidate, error) {
	var c compactionCandidate
	if !p.tier.mayCompact() {
		return c, nil
	}
	if err := p.enterVolume(); err != nil {
		return c, err
	}
	defer p.volume.Leave()
	err := p.unlessReplaced(func() (err error) {
		c, err = p.findCompactable(now)
		return err
	})
	return c, err
}

func (p *Partition) findCompactable(now time.Time) (compactionCandidate, error) {
	synced, last := p.committer.progress()
	cleaned := p.cleaned.Load()
	c := compactionCandidate{firstDirty: max(cleaned, p.logStart.Load())}
	bound := min(synced, p.Offsets().LastStable)
	segments := *p.segments.Load()
	for i, s := range segments {
		end := s.End.Load()
		if end > bound || s == last || i+1 == len(segments) || segments[i+1].Base >= synced {
			break
		}
		if end <= cleaned {
			c.clean += s.Committed.Load()
		} else {
			young, err := s.TooYoung(p.Config().MinCompactionLag, now)
			if err != nil {
				return compactionCandidate{}, err
			}
			if young {
				break
			}
			c.dirty += s.Committed.Load()
		}
		c.inputs = append(c.inputs, s)
	}
	if n := len(c.inputs); n > 0 && c.inputs[n-1].End.Load() < cleaned {
		return compactionCandidate{}, nil // the inputs must reach as far as those before did
	}
	return c, nil
}

// overdue reports whether a dirty input has been there for longer than MaxCompactionLag (KIP-354):
// by the first batch of each.
func (c compactionCandidate) overdue(lag time.Duration, now time.Time) (bool, error) {
	if lag <= 0 {
		return false, nil
	}
	for _, s := range c.inputs {
		if s.End.Load() <= c.firstDirty {
			continue
		}
		first := batch.NoTimestamp
		err := s.FirstHeader(func(header batch.Batch) { first = header.MaxTimestamp() })
		if err != nil {
			return false, err
		}
		if first > 0 && now.UnixMilli()-first > lag.Milliseconds() {
			return true, nil
		}
	}
	return false, nil
}

// prepare gathers what the rules need to know.
func (r *compactionRun) prepare() error {
	p := r.p
	first := r.inputs[0].Base
	end := r.inputs[len(r.inputs)-1].End.Load()
	// No reader holds a file of an earlier compaction: then no fetch can ask about records that
	// the inputs do not have any more.
	unread := p.lingering.Load() == 0
	overlapping, err := segment.AbortedIn(*p.segments.Load(), first, end)
	if err != nil {
		return err
	}
	if r.aborted, err = newAbortedFilter(r.inputs, !unread); err != nil {
		return err
	}
	scope := compaction.Scope{
		FirstDirty: r.firstDirty, End: end, Now: p.now().UnixMilli(), DeleteRetention: p.Config().DeleteRetention,
		MapBytes: int(p.engine.compaction.memory.Load()), Limit: batch.DefaultLimit, Tripwires: p.engine.options.Tripwires,
		Producers: p.compactionProducers(), Levels: p.Config().CompressionLevels,
	}
	for _, a := range overlapping {
		scope.Aborted = append(scope.Aborted, compaction.Aborted(a))
	}
	r.plan = compaction.NewPlan(scope)
	return nil
}

// errMapFull ends a survey before it reads the rest of a segment.
var errMapFull = errors.New("the key map is full")

// survey reads what no compaction has seen, until the map is full, and leaves out the inputs behind
// that.
func (r *compactionRun) survey(ctx context.Context) error {
	full := false
	for _, s := range r.inputs {
		if full || s.End.Load() <= r.firstDirty {
			continue
		}
		err := r.batches(ctx, s, func(b batch.Batch) (err error) {
			if b.LastOffset() >= r.firstDirty {
				full, err = r.plan.Survey(b)
			}
			if full && err == nil {
				return errMapFull
			}
			return err
		})
		if err != nil && !errors.Is(err, errMapFull) {
			return err
		}
	}
	r.cleaned = max(r.plan.NextDirty(), r.firstDirty)
	n := 0
	for n < len(r.inputs) && r.inputs[n].Base < r.cleaned {
		n++
	}
	r.inputs = r.inputs[:n]
	return nil
}

// batches walks a whole input, and closes it. What is not as it was written ends the compaction: an
// output must not hide a hole.
func (r *compactionRun) batches(ctx context.Context, s *segment.Segment, visit func(b batch.Batch) error) error {
	defer s.Log.CloseUnused()
	file, err := s.Log.Acquire()
	if err != nil {
		return s.WrapError("open segment", err)
	}
	defer s.Log.Release()
	next := s.Base
	end := s.End.Load()
	s.Walk(r.paced(ctx, file), func(placed PlacedBatch, walked error) bool {
		b := placed.Batch
		switch {
		case ctx.Err() != nil:
			err = context.Cause(ctx)
		case walked != nil:
			err = walked
		case b.BaseOffset() < next || (b.BaseOffset() > next && !s.Compacted()) || b.LastOffset() >= end:
			err = s.Corrupt(placed.Position, fmt.Sprintf("batch of offsets %d to %d instead of %d", b.BaseOffset(), b.LastOffset(), next))
		default:
			next = b.LastOffset() + 1
			err = visit(b)
		}
		return err == nil
	})
	if err == nil && next != end && !s.Compacted() {
		err = s.Corrupt(s.Size, fmt.Sprintf("ends at offset %d instead of %d", next, end))
	}
	if errors.Is(err, compaction.ErrOrder) {
		err = s.Corrupt(-1, err.Error())
	}
	return err
}
