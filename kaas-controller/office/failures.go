package office

import (
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

// forgetFailures is how long a broker must lead without a failure before its backoff is reset.
const forgetFailures = 30 * time.Minute

// failures is the backoff of a node id that is fenced again and again. Unlike a quarantine it
// outlasts the process, because a crash loop is one of its causes.
type failures struct {
	count    int
	unstable bool      // it is a standby until its backoff ends
	since    time.Time // when it last came back, or its backoff ended
}

// inheritFailures continues the count of an earlier controller, and its backoff if there was one.
func inheritFailures(row assignment.Broker, now time.Time) failures {
	f := failures{count: row.Failures, since: now}
	if row.Standby == assignment.Unstable && f.count == 0 { // an older release has dropped the count
		f.count = 2
	}
	f.unstable = hasOutages(row.Standby) || row.State == assignment.Fenced && f.count > 1
	return f
}

func hasOutages(reason assignment.Standby) bool {
	return reason == assignment.Unstable || reason == assignment.Unreachable
}

// add doubles the backoff if the broker has lost partitions. Otherwise the backoff only restarts,
// so that it does not grow far beyond the time between two failures.
func (f *failures) add(lostPartitions bool) {
	if lostPartitions || f.count < 2 {
		f.count++
	}
	f.unstable = f.count > 1
}

// observe updates the backoff of an available broker, and reports whether the count has changed.
// Outages that the broker reports itself count as a failure too, whose backoff starts when they
// end. Each backoff includes the delay before any rebalancing (calm), and the first is only that.
func (f *failures) observe(reported assignment.Standby, now time.Time) (changed bool) {
	before := f.count
	switch {
	case hasOutages(reported):
		if !f.unstable {
			f.count++
		}
		f.unstable, f.since = true, now
	case f.unstable && now.Sub(f.since) >= retry.Delay(calm, maxQuarantineBackoff, f.count)-calm:
		f.unstable, f.since = false, now
	case !f.unstable && now.Sub(f.since) >= forgetFailures:
		f.count = 0
	}
	return f.count != before
}

// countFailure must follow Office.suspect, before the broker's state changes to next.
func (o *Office) countFailure(b *broker, next assignment.BrokerState, now time.Time) {
	switch {
	case b.State == assignment.Fenced:
		b.failures.since = now
	case next != assignment.Fenced:
	case b.State == assignment.Draining || b.suspectUntil.IsZero(): // a planned stop
		b.failures = failures{}
	default:
		b.failures.add(isNamed(o.options.Ledger.Current(), b.ID))
	}
}

// leftOut reports whether a broker takes no part in balancing because of its faults. Its changes then
// do not postpone the balancing of the others.
func (b *broker) leftOut() bool { return b.failures.unstable || b.erratic || b.quarantine.reason != "" }
