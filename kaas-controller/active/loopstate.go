package active

import (
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/balancer"
)

const (
	// rebalanceDelay is how long the brokers must be stable before rebalancing.
	rebalanceDelay = 5 * time.Second
	// rebalanceInterval is the minimum time between two steps of rebalancing.
	rebalanceInterval = time.Second
	// A step of rebalancing may move rebalanceStep partitions, or 1 % of all if that is more.
	rebalanceStep    = 32
	rebalanceDivisor = 100
	// drainStep partitions may move off leaving brokers at a time, or 1 % of theirs if that is
	// more.
	drainStep    = 16
	drainDivisor = 100
	// moveTimeout is when an unfinished move stops delaying others.
	moveTimeout = 5 * time.Second
	// restartTime is how long a drained broker's partitions wait for it in its rack.
	restartTime = 2 * time.Minute
	// returnTime is how long after a partition's last move the controller remembers its former leader.
	// A broker that returns within that time gets its former partitions back.
	returnTime = 10 * time.Minute

	// These give the delay of loopState.batchDelay: 5 ms up to 2,000 partitions, and 25 ms for 10,000.
	minBatchDelay          = 5 * time.Millisecond
	batchDelayPerPartition = 2500 * time.Nanosecond
)

// loopState is the state that Run keeps between iterations.
//
// Most of it paces the planned moves between brokers, because a partition has no leader while it
// moves. There are two kinds: a drain empties a leaving broker, and rebalancing evens out the
// numbers of partitions. A drain may have a limited number of moves in progress. Rebalancing takes
// a step only while no move is in progress, and not before rebalanceAt. Moves that a failure forces
// have no limit.
type loopState struct {
	looked        time.Time              // when the brokers were last checked
	dirHeartbeats dirHeartbeats          // as they were then
	seen          *assignment.Assignment // the assignment of the last plan
	started       bool                   // all previously live brokers have reported or timed out
	moving        map[Key]time.Time      // unfinished moves, with their start times
	rebalanceAt   time.Time              // when rebalancing may continue
	replanAt      time.Time              // when to plan again without a change; zero: never
	// arrivalsAt is when to look again for partitions that have arrived on another volume; see
	// Controller.arrivals. If it is zero, Run looks only when something changes.
	arrivalsAt time.Time
	// followed are the administrators' choices of leaders that a plan has taken up, and that are
	// not in the assignment yet.
	followed []*choice

	// balanced says that no drain or rebalancing is under way, whose next step would wait for a report.
	balanced bool
	// These are the memory of the last plan, which the next one uses again.
	rows        []assignment.Partition
	constraints []balancer.Partition

	partitions   int       // in the last plan, including slots
	stableSince  time.Time // when a broker's state or standby reason last changed
	coldStartEnd time.Time // until then, brokers lead although they report assignment.Settling

	weights    map[uuid.UUID][]partitionWeight // the load of each partition, by topic and partition
	sampled    time.Time                       // when weights were updated
	overloaded bool                            // they were updated just now, and a broker should shed
}

// batchDelay is how long reports are collected for one plan. Each plan takes time in proportion to
// the partitions. With a fixed delay, the number of plans would grow with the partitions too, because
// a new broker then has more moves to report. The total cost would be quadratic.
func (d *loopState) batchDelay() time.Duration {
	return min(max(minBatchDelay, time.Duration(d.partitions)*batchDelayPerPartition), decideInterval)
}

// brokersChanged postpones rebalancing until the brokers have been stable for rebalanceDelay.
//
// After a drain within a rack, rebalanceAt is already restartTime ahead, to await the drained broker.
// Only a broker that has joined may bring that time forward.
func (d *loopState) brokersChanged(now time.Time, joined bool) {
	d.stableSince = now
	at := now.Add(rebalanceDelay)
	if joined || at.After(d.rebalanceAt) {
		d.rebalanceAt = at
	}
}

// due reports whether a plan is needed although no input has changed.
func (d *loopState) due(now time.Time) bool {
	passed := func(at time.Time) bool { return !at.IsZero() && !now.Before(at) }
	return !d.started || d.overloaded || passed(d.replanAt) || passed(d.arrivalsAt)
}

// limits returns how many partitions may move off leaving brokers (drain), and how many may move
// for rebalancing (even). leaving is the number of partitions that the leaving brokers still have.
// It first forgets the moves that have exceeded moveTimeout. Concurrent moves share CPU and disk,
// and a partition has no leader during its move, so small steps keep each outage short.
func (d *loopState) limits(now time.Time, leaving int) (drain, even int) {
	for key, since := range d.moving {
		if now.Sub(since) >= moveTimeout {
			delete(d.moving, key)
		}
	}
	if len(d.moving) == 0 && !now.Before(d.rebalanceAt) {
		even = max(rebalanceStep, d.partitions/rebalanceDivisor)
	}
	concurrent := max(drainStep, leaving/drainDivisor)
	drain = max(0, concurrent-len(d.moving))
	return drain, even
}

// forgetFinished forgets the moves after which the assigned broker leads.
func (d *loopState) forgetFinished(tables []table) {
	if len(d.moving) == 0 {
		return
	}
	for _, t := range tables {
		for p := range t.next {
			if row := &t.next[p]; row.Leader == row.Assigned {
				delete(d.moving, t.key(p))
			}
		}
	}
}

// schedule sets the time of the next plan to when limits may allow more moves.
func (d *loopState) schedule(now time.Time) {
	switch {
	case len(d.moving) > 0:
		d.replanAt = now.Add(rebalanceInterval)
	case now.Before(d.rebalanceAt):
		d.replanAt = d.rebalanceAt
	default:
		d.replanAt = time.Time{}
	}
}

// mayAssign reports whether partitions may move. A new controller first waits for the reports of
// the brokers that were alive, and accepts what they lead. Otherwise it would move partitions away
// from brokers that are about to join. Once true, the result stays true.
func (o *Controller) mayAssign(now time.Time) bool {
	if !o.loop.started {
		o.loop.started = now.Sub(o.began) >= sessionTimeout || !o.awaitsReport()
	}
	return o.loop.started
}

// awaitsReport reports whether some broker seems alive, but has not reported to this controller.
func (o *Controller) awaitsReport() bool {
	for _, b := range o.brokers {
		if b.reported || b.gone != "" {
			continue
		}
		if b.leads() || o.loop.dirHeartbeats.liveness(b.ID) == beating {
			return true
		}
	}
	return false
}
