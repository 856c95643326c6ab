package storage

// Each run of a program begins a new segment, because a leader never writes to an earlier one's
// files. Later runs list those files and describe them in their manifests, so a program that runs
// often would get slower with each run. Log.Close therefore merges small segments.
//
// A merge is a compaction that keeps every batch. It has the steps and the stored result of any
// other (see Partition.compact), so it is atomic, and every release reads its output.

import (
	"context"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/internal/segment"
)

const (
	// minMergeInputs is how many adjacent small segments are worth a merge.
	minMergeInputs = 16
	// maxMergeInput is the size in bytes of the largest small segment. An output up to this size is
	// merged again, so it bounds how often a record is copied.
	maxMergeInput = 256 << 10
	// maxMergeOutput bounds the bytes that one Close copies.
	maxMergeOutput = minMergeInputs * maxMergeInput
)

// mergeIfDue merges the oldest series of small segments, if there is one. It leaves a damaged log as
// it is, for the repair.
func (l *Log) mergeIfDue(ctx context.Context) error {
	p := l.partition
	select {
	case p.upkeep.compactions.token <- struct{}{}:
		defer func() { <-p.upkeep.compactions.token }()
	default:
		return nil // Close does not wait for another log's compaction; a later one merges
	}
	candidate, err := p.compactable(p.now())
	if err != nil || len(p.knownDamage()) > 0 {
		return err
	}
	candidate.merges = true
	candidate.inputs = findMergeable(candidate.inputs, candidate.config)
	if len(candidate.inputs) == 0 {
		return nil
	}
	return p.compact(ctx, candidate)
}

// findMergeable returns the first series of at least minMergeInputs small segments that retention
// can treat as one: together they are neither larger nor longer in time than a segment may be.
func findMergeable(segments []*segment.Segment, c Config) []*segment.Segment {
	for len(segments) >= minMergeInputs {
		fitting := groupSize(segments, min(c.SegmentBytes, maxMergeOutput))
		period := retentionPeriodOf(segments[0], c)
		n := 0
		for n < fitting && segments[n].Committed.Load() <= maxMergeInput && period.covers(retentionPeriodOf(segments[n], c)) {
			n++
		}
		if n >= minMergeInputs {
			return segments[:n]
		}
		segments = segments[max(n, 1):]
	}
	return nil
}

// retentionPeriod is the interval of Config.SegmentAge in which a segment's newest record lies.
// The intervals are fixed, because a limit from the first input's age would move with each merge of
// an earlier output, and its oldest records would never expire. Without retention by age there is
// only one interval.
type retentionPeriod struct {
	number int64
	// untimed means that no record has a timestamp, so the segment expires by the time of its last
	// write. It would lose that time in a merge with records that have timestamps.
	untimed bool
}

func retentionPeriodOf(s *segment.Segment, c Config) retentionPeriod {
	if !c.Delete || c.RetentionAge < 0 {
		return retentionPeriod{}
	}
	length := max(c.SegmentAge, time.Millisecond).Milliseconds()
	row := s.Row()
	if row.Timestamp == nil || *row.Timestamp < 0 {
		return retentionPeriod{number: row.Modified / length, untimed: true}
	}
	return retentionPeriod{number: *row.Timestamp / length}
}

// covers reports whether a later segment may expire with one of this period.
func (p retentionPeriod) covers(later retentionPeriod) bool {
	return later.untimed == p.untimed && later.number <= p.number
}

// mayMerge reports whether mergeIfDue is worth a checkpoint. It leaves out the last segment, which
// appends may still change.
func (p *Partition) mayMerge() bool {
	segments := *p.segments.Load()
	closed := segments[:max(len(segments)-1, 0)]
	return len(findMergeable(closed, p.Config())) > 0
}

// prepareMerge takes the place of prepare and survey. No key is seen, and no record is dropped, so
// every aborted transaction keeps its index entry.
func (r *compactionRun) prepareMerge() (err error) {
	r.cleaned = r.p.cleaned.Load()
	r.aborted, err = newAbortedFilter(r.inputs, true)
	return err
}

// mergeBatch takes the place of filterBatch. A damaged batch fails the merge, and so stays in a
// file that has no gaps, where a repair can tell exactly what is lost.
func mergeBatch(input *segment.Segment, placed segment.PlacedBatch, out *segment.Writer) error {
	if !placed.Batch.ValidCRC() {
		return input.WrongChecksum(placed.Position, placed.Batch)
	}
	return out.Add(placed.Batch)
}
