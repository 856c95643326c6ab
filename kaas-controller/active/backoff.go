package active

import (
	"cmp"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

const (
	// maxBackoff caps the wait, which is the time for which a backoff keeps a broker a standby.
	maxBackoff = time.Hour
	// backoffResetTime is how long a broker must go without a wait or a fault for backoff.count to
	// be reset.
	backoffResetTime = maxBackoff / 2
	// repeatedFailures is the count from which a broker has to wait. A single failure is forgiven.
	repeatedFailures = 2
)

// backoff keeps a node id a standby after it has lost its partitions against its will. That happens
// in two ways: the broker is fenced after a failure (see fenced), or it is alive but has a fault,
// such as slow storage (see observe). A backoff outlasts the broker's process, because a crash loop
// is one of the causes.
//
// The goal is that a broker which keeps failing disturbs clients less and less often. The wait
// starts when the broker comes back or its fault ends, and grows with count:
//
//	count                      1     2     3     4    ...  11 or more
//	wait                       0     5 s  15 s  35 s  ...  maxBackoff - 5 s
//	with the rebalanceDelay    5 s  10 s  20 s  40 s  ...  maxBackoff
//
// For example, a broker crashes 30 s after each start. Up to a count of 3, it gets partitions in
// time to lose them again, so each crash raises the count. At 4 it is still waiting when it crashes.
// It then disturbs no client, so the count stays at 4, and each start begins the same wait again.
//
// A backoff has two states. While reason is set, the broker is a standby, and since is the start of
// its wait. Otherwise it may lead, and since is the start of the backoffResetTime after which its
// count is forgotten. The assignment stores the count, so a controller failover does not reset it.
type backoff struct {
	count  int                // of the failures and faults since the last reset
	reason assignment.Standby // why it is a standby; empty once the wait has ended
	since  time.Time          // when the broker last came back, had a fault, or ended a wait
}

// inheritBackoff continues the count of an earlier controller, and starts its wait again if there
// was one.
func inheritBackoff(row assignment.Broker, now time.Time) backoff {
	b := backoff{count: row.Failures, since: now}
	switch {
	case isFault(row.Standby):
		b.reason = row.Standby
	case row.State == assignment.Fenced && b.count >= repeatedFailures:
		b.reason = assignment.Unstable
	}
	return b
}

// isFault reports whether a standby reason is one that starts a backoff.
func isFault(reason assignment.Standby) bool {
	return reason == assignment.Unstable || reason == assignment.Unreachable ||
		reason == assignment.Slow || reason == assignment.WriteErrors
}

// fenced records that the broker has been fenced after a failure. From repeatedFailures on, it must
// wait, and only a failure that has cost it partitions raises the count further.
func (b *backoff) fenced(lostPartitions bool) {
	if lostPartitions || b.count < repeatedFailures {
		b.count++
	}
	if b.count >= repeatedFailures {
		b.reason = cmp.Or(b.reason, assignment.Unstable)
	}
}

// observe advances the backoff of an available broker, given its present fault, if any. The wait
// starts when the fault ends. It ends at once if needed is set, which means that only standbys can
// replace a faulty broker; see Controller.needsStandbys.
func (b *backoff) observe(fault assignment.Standby, needed bool, now time.Time) {
	waiting := b.reason != ""
	switch {
	case fault != "":
		if !waiting {
			b.count++
		}
		b.reason = fault
		b.since = now
	case waiting && (needed || now.Sub(b.since) >= b.wait()):
		b.reason = ""
		b.since = now
	case !waiting && now.Sub(b.since) >= backoffResetTime:
		b.count = 0
	}
}

// wait is how long the broker stays a standby after its fault. It is the whole time without
// partitions that doubles with count. Balancing adds one rebalanceDelay to the wait, so that is
// subtracted here.
func (b *backoff) wait() time.Duration {
	return retry.Delay(rebalanceDelay, maxBackoff, b.count) - rebalanceDelay
}

// countFailure updates the backoff of a broker whose state is about to change to next. It must
// follow setServingDeadline, which leaves b.mayServeUntil zero only after a clean shutdown.
func (o *Controller) countFailure(b *broker, next assignment.BrokerState, now time.Time) {
	switch {
	case b.State == assignment.Fenced:
		// The broker is coming back, so its wait starts now.
		b.backoff.since = now
	case next != assignment.Fenced:
		// A change between alive and draining is no failure.
	case b.State == assignment.Draining || b.mayServeUntil.IsZero():
		// The broker has stopped in order, so its next process starts without a backoff. That includes
		// a broker that was draining after it lost a mount, for which a restart is the remedy.
		b.backoff = backoff{}
	default:
		b.backoff.fenced(isNamed(o.options.Assignments.Current(), b.ID))
	}
}

// leftOut reports whether a broker takes no part in balancing because it has a backoff or recent
// write errors. Balancing waits until the brokers are stable, and the changes of such a broker do
// not prolong that wait.
func (b *broker) leftOut() bool { return b.backoff.reason != "" || b.erratic }
