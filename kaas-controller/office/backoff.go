package office

import (
	"cmp"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

// maxBackoff caps the wait. A broker that leads for half as long without a failure has it reset.
const maxBackoff = time.Hour

// backoff keeps a node id a standby after it has lost its partitions against its will, whatever the
// cause. It outlasts the process, because a crash loop is one of the causes.
type backoff struct {
	count  int
	reason assignment.Standby // empty unless it is waiting
	since  time.Time          // when it last came back or was a suspect, or its wait ended
}

// inheritBackoff continues the count of an earlier controller, and its wait if there was one.
func inheritBackoff(row assignment.Broker, now time.Time) backoff {
	b := backoff{count: max(row.Failures, row.Quarantines), since: now}
	switch {
	case isFault(row.Standby):
		b.reason = row.Standby
		if b.count == 0 { // an older release has dropped the count
			b.count = 2
		}
	case row.State == assignment.Fenced && b.count > 1:
		b.reason = assignment.Unstable
	}
	return b
}

func isFault(reason assignment.Standby) bool {
	return reason == assignment.Unstable || reason == assignment.Unreachable || reason == assignment.Slow || reason == assignment.WriteErrors
}

// fenced doubles the wait if the broker has lost partitions. Otherwise the wait only restarts, so
// that it does not grow far beyond the time between two failures.
func (b *backoff) fenced(lostPartitions bool) {
	if lostPartitions || b.count < 2 {
		b.count++
	}
	if b.count > 1 {
		b.reason = cmp.Or(b.reason, assignment.Unstable)
	}
}

// observe takes the present fault of an available broker, if any. The wait starts when the fault ends.
// It includes the delay before any rebalancing (calm), and the first wait is only that. It ends at
// once if the broker is needed.
func (b *backoff) observe(fault assignment.Standby, needed bool, now time.Time) {
	switch waiting := b.reason != ""; {
	case fault != "":
		if !waiting {
			b.count++
		}
		b.reason, b.since = fault, now
	case waiting && (needed || now.Sub(b.since) >= retry.Delay(calm, maxBackoff, b.count)-calm):
		b.reason, b.since = "", now
	case !waiting && now.Sub(b.since) >= maxBackoff/2:
		b.count = 0
	}
}

// countFailure must follow Office.suspect, before the broker's state changes to next.
func (o *Office) countFailure(b *broker, next assignment.BrokerState, now time.Time) {
	switch {
	case b.State == assignment.Fenced:
		b.backoff.since = now
	case next != assignment.Fenced:
	case b.State == assignment.Draining || b.suspectUntil.IsZero(): // a planned stop
		b.backoff = backoff{}
	default:
		b.backoff.fenced(isNamed(o.options.Ledger.Current(), b.ID))
	}
}

// leftOut reports whether a broker takes no part in balancing because of its faults. Its changes then
// do not postpone the balancing of the others.
func (b *broker) leftOut() bool { return b.backoff.reason != "" || b.erratic }
