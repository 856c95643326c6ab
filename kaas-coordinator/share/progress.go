package share

import (
	"fmt"
	"math"
)

// AwaitsDeadLetter is the delivery count of records that are not delivered again, and stay
// unfinished until their dead letters are durable (KIP-1191). Earlier releases deliver them once more.
const AwaitsDeadLetter int16 = math.MaxInt16

// DeadLetters counts records that were meant for a dead-letter topic.
type DeadLetters struct {
	// Written have a letter there. Dropped have none, because the topic could not take it.
	Written, Dropped int64
}

// Add adds other counts.
func (d *DeadLetters) Add(other DeadLetters) {
	d.Written += other.Written
	d.Dropped += other.Dropped
}

// Range is a run of records with the same delivery count. First and Last are inclusive offsets.
type Range struct {
	First, Last int64
	Deliveries  int16
}

// Progress says which records of a share-partition remain to be delivered. Copies share the slice,
// so it must not be modified.
type Progress struct {
	// End is the first offset that has never been acquired.
	End int64
	// Unfinished lists the records below End that may be delivered again, in ascending order.
	Unfinished []Range
	// DeadLetters counts from the last reset of the start offset.
	DeadLetters DeadLetters
}

// Start returns the share-partition start offset: the first unfinished record, or else End.
func (p Progress) Start() int64 {
	if len(p.Unfinished) > 0 {
		return p.Unfinished[0].First
	}
	return p.End
}

// Count returns the number of unfinished records.
func (p Progress) Count() int64 { return p.Lag(0, p.End) }

// Waiting returns the unfinished records that await their dead letters.
func (p Progress) Waiting() Progress {
	waiting := Progress{End: p.End}
	for _, r := range p.Unfinished {
		if r.Deliveries == AwaitsDeadLetter {
			waiting.Unfinished = append(waiting.Unfinished, r)
		}
	}
	return waiting
}

// Lag returns how many offsets of a log with these bounds remain to be delivered (KIP-1226).
func (p Progress) Lag(logStart, highWatermark int64) int64 {
	lag := max(0, highWatermark-max(p.End, logStart))
	for _, r := range p.Unfinished {
		lag += max(0, min(r.Last+1, highWatermark)-max(r.First, logStart))
	}
	return lag
}

// Cut returns the progress without what it says about offsets from end on.
func (p Progress) Cut(end int64) Progress {
	cut := Progress{End: min(p.End, end), DeadLetters: p.DeadLetters}
	for _, r := range p.Unfinished {
		if r.Last = min(r.Last, end-1); r.First <= r.Last {
			cut.Unfinished = append(cut.Unfinished, r)
		}
	}
	return cut
}

func (p Progress) validate() error {
	if p.End < 0 {
		return fmt.Errorf("%w: end offset %d", ErrInvalidState, p.End)
	}
	next := int64(0)
	for _, r := range p.Unfinished {
		if r.First < next || r.Last < r.First || r.Last >= p.End || r.Deliveries < 0 {
			return fmt.Errorf("%w: range %+v with end offset %d", ErrInvalidState, r, p.End)
		}
		next = r.Last + 1
	}
	return nil
}
