package sharepartition

import (
	"math"

	"github.com/kaas-rs/kaas/kaas-coordinator/share"
)

// maxOvershoot is how many records a fetch may take beyond its limits to complete a batch, which
// can have millions.
const maxOvershoot = 10_000

// limits bound what one fetch acquires from a share-partition.
type limits struct {
	records       int64 // in all
	capacity      int64 // for records that were never acquired
	overshoot     int64
	deliveryLimit int
	accompanied   bool // the response already has records
}

// selection chooses records while a fetch walks the batches of the log. It works on a snapshot, which
// stays valid because only one fetch at a time takes available records.
type selection struct {
	limits

	end       int64
	available []share.Range // not decided yet; the last one begins at or after end, and is endless
	acquired  []share.Range // with their new delivery counts
	skipped   []share.Range // offsets without a record to deliver
}

func (r *ranges) selection(l limits) *selection {
	s := &selection{limits: l, end: r.end}
	for _, unfinished := range r.spans {
		if !unfinished.isAcquired() && !unfinished.waiting() {
			s.available = append(s.available, unfinished.Range)
		}
	}
	s.available = append(s.available, share.Range{First: r.end, Last: math.MaxInt64})
	return s
}

// next is the lowest offset that is still available.
func (s *selection) next() int64 { return s.available[0].First }

// wants reports whether the limits allow the next record.
func (s *selection) wants() bool {
	return s.records > 0 && s.allowed() > 0
}

// allowed returns how many records may be taken from the next range.
func (s *selection) allowed() int64 {
	fresh := s.next() >= s.end
	switch {
	case fresh && s.capacity <= 0, s.lastAttempt() && s.accompanied:
		return 0
	case fresh:
		return min(s.records, s.capacity) + s.overshoot
	case s.lastAttempt():
		return 1
	}
	return s.records + s.overshoot
}

// lastAttempt reports whether the next record must be delivered alone, so that one that crashes
// consumers does not use up the attempts of others.
func (s *selection) lastAttempt() bool {
	return s.deliveryLimit > 2 && int(s.available[0].Deliveries) >= s.deliveryLimit-1
}

// pop removes the next range, or its part up to last.
func (s *selection) pop(last int64) share.Range {
	r := s.available[0]
	if r.Last <= last {
		s.available = s.available[1:]
	} else {
		r.Last, s.available[0].First = last, last+1
	}
	return r
}

// skipTo finishes the available offsets below offset.
func (s *selection) skipTo(offset int64) {
	for s.next() < offset {
		s.skipped = appendRange(s.skipped, s.pop(offset-1))
	}
}

// offer is given each batch from the next offset on. It reports whether it has acquired any of the
// batch's records, and whether the following batch may be offered.
func (s *selection) offer(first, last int64, deliverable bool) (taken, more bool) {
	if !deliverable {
		s.skipTo(last + 1)
		return false, true
	}
	s.skipTo(first)
	if !s.wants() {
		return false, s.next() > last
	}
	for s.next() <= last && s.allowed() > 0 {
		alone := s.lastAttempt()
		r := s.pop(s.next() + min(last-s.next(), s.allowed()-1))
		r.Deliveries = min(r.Deliveries, math.MaxInt16-1) + 1
		s.acquired, s.accompanied, taken = appendRange(s.acquired, r), true, true
		s.records -= length(r)
		if alone {
			s.records, s.overshoot = 0, 0
		}
		if r.First >= s.end {
			s.capacity -= length(r)
		}
	}
	return taken, s.next() > last
}

// acquire locks the selected records, and finishes the skipped ones.
func (r *ranges) acquire(chosen *selection, l lock) {
	if end := chosen.next(); end > r.end {
		r.add(span{Range: share.Range{First: r.end, Last: end - 1}})
		r.end = end
	}
	acquired, skipped := cursor(chosen.acquired), cursor(chosen.skipped)
	*r = r.rewrite(func(s *span) bool {
		if acquired.clip(s) {
			s.Deliveries, s.lock = acquired[0].Deliveries, l
			return true
		}
		return !skipped.clip(s)
	})
}

// cursor is the rest of a list of ascending ranges.
type cursor []share.Range

// clip is span.clip with the first range that is not below the span.
func (c *cursor) clip(s *span) bool {
	for ; len(*c) > 0; *c = (*c)[1:] {
		if r := (*c)[0]; r.Last >= s.First {
			return s.clip(r.First, r.Last)
		}
	}
	return false
}
