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

// This file is the reading side of a compaction; Partition.compact lists all steps. compactable
// chooses the input segments. A compactionRun then calls prepare, which sets up the plan, and
// survey, which finds the latest offset of each key. compactoutput.go writes the records that the
// plan keeps.

// compactionCandidate is the prefix of a log that may be compacted. A record is clean if an earlier
// compaction has seen its key, and dirty otherwise.
type compactionCandidate struct {
	config     Config // the settings by which the inputs were chosen
	inputs     []*segment.Segment
	firstDirty int64 // the offset of the first dirty record
	cleanBytes int64 // of the inputs that have only clean records
	dirtyBytes int64 // of the other inputs
	merges     bool  // every batch stays, and the inputs need not be a prefix; see logmerge.go
}

// compactable chooses the inputs of a compaction that would begin now: see findCompactable. A
// tiered log has none, because compaction could drop a tombstone whose key still has a value in the
// remote store. The choice reads files, so it takes a permit, and begins again if one of them is
// removed meanwhile.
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

// findCompactable takes segments from the start of the log, and stops at the first one that:
//   - has a record that is not yet synced and checked, or is not below the last stable offset;
//   - is the last segment, or the last one to which this leader has appended;
//   - is followed by a segment that has no synced record yet; or
//   - is dirty, and younger than Config.MinCompactionLag.
//
// The second and third rules leave the last synced records alone. If compaction removed those, the
// log would end in a gap, and a consumer that wants to reach the end would wait there.
func (p *Partition) findCompactable(now time.Time) (compactionCandidate, error) {
	synced, lastAppended := p.committer.progress()
	cleaned := p.cleaned.Load() // the records below this offset are clean
	c := compactionCandidate{config: p.Config(), firstDirty: max(cleaned, p.logStart.Load())}
	syncedStableEnd := min(synced, p.Offsets().LastStable)
	segments := *p.segments.Load()
	for i, s := range segments {
		end := s.End.Load()
		isLast := s == lastAppended || i+1 == len(segments)
		if end > syncedStableEnd || isLast {
			break
		}
		nextHasSyncedRecords := segments[i+1].Base < synced
		if !nextHasSyncedRecords {
			break
		}
		if end <= cleaned {
			c.cleanBytes += s.Committed.Load()
		} else {
			young, err := s.TooYoung(c.config.MinCompactionLag, now)
			if err != nil {
				return compactionCandidate{}, err
			}
			if young {
				break
			}
			c.dirtyBytes += s.Committed.Load()
		}
		c.inputs = append(c.inputs, s)
	}
	// The inputs must reach the offset up to which earlier compactions have cleaned. Shorter inputs
	// have no dirty record, and their compaction.Scope would end below its FirstDirty.
	if n := len(c.inputs); n > 0 && c.inputs[n-1].End.Load() < cleaned {
		return compactionCandidate{}, nil
	}
	return c, nil
}

// overdue reports whether a dirty input is older than lag, which is Config.MaxCompactionLag
// (KIP-354). The age of an input is that of the largest timestamp in its first batch. An input
// without such a timestamp is never overdue.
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

// prepare creates the plan that decides which records stay, and the filter for the index entries of
// aborted transactions.
func (r *compactionRun) prepare(ctx context.Context) error {
	p := r.p
	first := r.inputs[0].Base
	end := r.inputs[len(r.inputs)-1].End.Load()
	// An entry is normally dropped once the inputs have no record of its transaction. But a fetch
	// may still be reading files that an earlier compaction has replaced, and find such records
	// there. Without the entry they would look committed, so every entry stays while such files
	// linger.
	oldFilesInUse := p.lingering.Load() != 0
	overlapping, err := segment.AbortedIn(*p.segments.Load(), first, end)
	if err != nil {
		return err
	}
	r.aborted, err = newAbortedFilter(r.inputs, oldFilesInUse)
	if err != nil {
		return err
	}
	// A tombstone expires by the earlier of the machine's and the volume's time, and its horizon is
	// counted from the later one. So one wrong clock cannot shorten Config.DeleteRetention.
	now := p.now()
	scope := compaction.Scope{
		FirstDirty: r.firstDirty, End: end, Now: now.UnixMilli(), DeleteRetention: r.config.DeleteRetention,
		ClockSkew: p.volume.Later(p.engine.options.Clock.Now()).Sub(now),
		MapBytes:  int(p.engine.compaction.memory.Load()), DecodeCounters: p.engine.options.DecodeCounters,
		Decompress: func(b batch.Batch, decode func(batch.Limit) bool) error {
			return p.engine.options.decompress(ctx, b, decode)
		},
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

// survey reads the keys of the dirty records into the plan's key map, until the map is full. It
// sets r.cleaned to the offset that it has reached, and drops the inputs that begin at or after
// that offset. A later compaction takes those.
func (r *compactionRun) survey(ctx context.Context) error {
	full := false
	for _, s := range r.inputs {
		if full || s.End.Load() <= r.firstDirty {
			continue
		}
		err := r.batches(ctx, s, func(placed segment.PlacedBatch) (err error) {
			if placed.Batch.LastOffset() >= r.firstDirty {
				full, err = r.plan.Survey(placed.Batch)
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

// batches calls visit for each batch of an input, and then closes the input's file. A malformed
// batch or an unexpected offset is a *CorruptionError. Only an input that was compacted before may
// have gaps. In any other, a gap means lost records, and the output would hide that loss: they
// would look like records that compaction has removed.
func (r *compactionRun) batches(ctx context.Context, s *segment.Segment, visit func(segment.PlacedBatch) error) error {
	defer s.Log.CloseUnused()
	file, err := s.Log.Acquire()
	if err != nil {
		return s.WrapError("open segment", err)
	}
	defer s.Log.Release()
	next := s.Base
	end := s.End.Load()
	s.Walk(r.paced(ctx, file), func(placed segment.PlacedBatch, walked error) bool {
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
			err = visit(placed)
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
