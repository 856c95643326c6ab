package sharepartition

import (
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/deadletter"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/groupconfig"
	"github.com/kaas-rs/kaas/kaas-coordinator/share"
)

// lock is an acquisition lock. An available record has the zero lock.
type lock struct {
	member  string
	expires time.Time
}

func (l lock) isAcquired() bool { return l.member != "" }

// span is a run of unfinished records in the same state. Deliveries includes the current one.
type span struct {
	share.Range
	lock
	cause deadletter.Cause // not zero: the records await their dead letters, and have no lock
}

func (s *span) waiting() bool { return s.cause != 0 }

// rules are the settings of a group that decide how a delivery ends.
type rules struct {
	deliveryLimit int
	deadLetters   bool
}

func rulesOf(s groupconfig.Share) rules { return rules{s.DeliveryLimit, s.DeadLetters.Topic != ""} }

func length(r share.Range) int64 { return r.Last - r.First + 1 }

func continues(a, b share.Range) bool { return a.Last+1 == b.First && a.Deliveries == b.Deliveries }

func appendRange(list []share.Range, r share.Range) []share.Range {
	if n := len(list); n > 0 && continues(list[n-1], r) {
		list[n-1].Last = r.Last
		return list
	}
	return append(list, r)
}

// ranges is the delivery state of a share-partition. A record below end is finished unless a span
// has it.
type ranges struct {
	end        int64
	spans      []span // ascending
	unfinished int64  // records in spans
}

func newRanges(p share.Progress) ranges {
	r := ranges{end: p.End}
	for _, unfinished := range p.Unfinished {
		s := span{Range: unfinished}
		if s.Deliveries == share.AwaitsDeadLetter {
			s.cause = deadletter.Unknown
		}
		r.add(s)
	}
	return r
}

// progress returns what is stored. A delivery in progress is not counted, so that a broker's restart
// uses up no attempt.
func (r *ranges) progress() share.Progress {
	p := share.Progress{End: r.end}
	for _, s := range r.spans {
		if s.isAcquired() {
			s.Deliveries--
		} else if s.waiting() {
			s.Deliveries = share.AwaitsDeadLetter
		}
		p.Unfinished = appendRange(p.Unfinished, s.Range)
	}
	return p
}

func (r *ranges) add(s span) {
	r.unfinished += length(s.Range)
	if n := len(r.spans); n > 0 && continues(r.spans[n-1].Range, s.Range) && r.spans[n-1].lock == s.lock && r.spans[n-1].cause == s.cause {
		r.spans[n-1].Last = s.Last
	} else {
		r.spans = append(r.spans, s)
	}
}

// rewrite returns a changed copy. edit gets the spans in ascending order, and returns false to finish
// one. If it lowers Last, its decision applies to that part, and it gets the rest next.
func (r *ranges) rewrite(edit func(s *span) (keep bool)) ranges {
	next := ranges{end: r.end, spans: make([]span, 0, len(r.spans)+1)}
	var part span
	for _, rest := range r.spans {
		for ; rest.First <= rest.Last; rest.First = part.Last + 1 {
			part = rest
			if edit(&part) {
				next.add(part)
			}
		}
	}
	return next
}

// clip shortens the span so that it is wholly inside or outside of the offsets from first to last,
// and reports whether it is inside. last must not be below the span.
func (s *span) clip(first, last int64) bool {
	if s.First < first {
		s.Last = min(s.Last, first-1)
		return false
	}
	s.Last = min(s.Last, last)
	return true
}

// unlock ends the locks that match, and counts their records under why.
func (r *ranges) unlock(match func(lock) bool, why outcome, by rules) (t tally) {
	*r = r.rewrite(func(s *span) bool {
		return !s.isAcquired() || !match(s.lock) || s.release(why, by, &t)
	})
	return t
}

// release makes the records available, unless they have had their last attempt.
func (s *span) release(why outcome, by rules, t *tally) (keep bool) {
	if int(s.Deliveries) < by.deliveryLimit {
		t.records[why] += length(s.Range)
		s.lock = lock{}
		return true
	}
	t.records[dropped] += length(s.Range)
	if !by.deadLetters {
		t.dropped = appendRange(t.dropped, s.Range)
	}
	return s.giveUp(deadletter.DeliveryLimit, by)
}

// giveUp ends the deliveries of the records, and keeps them if they get dead letters.
func (s *span) giveUp(cause deadletter.Cause, by rules) (keep bool) {
	s.lock, s.cause = lock{}, cause
	return by.deadLetters
}

// nextExpiry returns when the first lock expires, and false if there is none.
func (r *ranges) nextExpiry() (first time.Time, locked bool) {
	for _, s := range r.spans {
		if s.isAcquired() && (!locked || s.expires.Before(first)) {
			first, locked = s.expires, true
		}
	}
	return first, locked
}
