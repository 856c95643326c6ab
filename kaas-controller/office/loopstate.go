package office

import (
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

const (
	calm      = 5 * time.Second // how long the brokers must be stable before rebalancing
	evenEvery = time.Second     // the minimum time between two steps of rebalancing
	evenStep  = 32              // a step may move this many partitions
	evenPart  = 100             // or 1 % of all, if that is more
	drainStep = 16              // concurrent moves from brokers that are leaving
	drainPart = 100             // or 1 % of their partitions, if that is more
	moveTime  = 5 * time.Second // after this, an unfinished move no longer delays others
	// restartTime is how long a drained broker's partitions wait for it in its rack.
	restartTime = 2 * time.Minute
	// returnTime is how long after its last move a partition goes back to a broker that has lost it.
	returnTime = 10 * time.Minute

	minBatchDelay          = 5 * time.Millisecond
	batchDelayPerPartition = 2500 * time.Nanosecond
)

// loopState is the state that Run keeps between iterations.
type loopState struct {
	looked        time.Time              // when the brokers were last checked
	dirHeartbeats dirHeartbeats          // as they were then
	seen          *assignment.Assignment // the assignment of the last plan
	started       bool                   // all previously live brokers have reported or timed out
	moving        map[Key]time.Time      // unfinished moves, with their start times
	evenAt        time.Time              // when rebalancing may continue
	again         time.Time              // when to plan again without a change; zero: never
	// arrivalsAt is when to look for partitions that have been moved; zero: when something changes.
	arrivalsAt time.Time
	// followed are the administrators' choices that are not in the assignment yet.
	followed []*choice

	partitions  int       // in the last plan, including slots
	stableSince time.Time // when a broker's state or standby reason last changed
	coldUntil   time.Time // until then, no broker waits for DNS caches

	weights    map[uuid.UUID][]partitionWeight // by topic and partition
	sampled    time.Time                       // when weights were updated
	overloaded bool                            // they were updated just now, and a broker should shed
}

// batchDelay is how long reports are collected for one plan. A plan takes time in proportion to the
// partitions, and so do the moves for a new broker. A fixed delay would make their product quadratic.
func (d *loopState) batchDelay() time.Duration {
	return min(max(minBatchDelay, time.Duration(d.partitions)*batchDelayPerPartition), lookEvery)
}

// brokersChanged postpones optional moves. Only a broker that has joined ends restartTime early.
func (d *loopState) brokersChanged(now time.Time, joined bool) {
	d.stableSince = now
	if at := now.Add(calm); joined || at.After(d.evenAt) {
		d.evenAt = at
	}
}

func (d *loopState) due(now time.Time) bool {
	passed := func(at time.Time) bool { return !at.IsZero() && !now.Before(at) }
	return !d.started || d.overloaded || passed(d.again) || passed(d.arrivalsAt)
}

// limits returns how many partitions may move off leaving brokers, given how many those still have,
// and how many may move for rebalancing. Concurrent moves share CPU and disk, and a partition has
// no leader during its move, so small steps keep each outage short.
func (d *loopState) limits(now time.Time, leaving int) (drain, even int) {
	for key, since := range d.moving {
		if now.Sub(since) >= moveTime {
			delete(d.moving, key)
		}
	}
	if len(d.moving) == 0 && !now.Before(d.evenAt) {
		even = max(evenStep, d.partitions/evenPart)
	}
	return max(0, max(drainStep, leaving/drainPart)-len(d.moving)), even
}

// schedule says when limits will allow more.
func (d *loopState) schedule(now time.Time) {
	switch {
	case len(d.moving) > 0:
		d.again = now.Add(evenEvery)
	case now.Before(d.evenAt):
		d.again = d.evenAt
	default:
		d.again = time.Time{}
	}
}

// start reports whether partitions may move. A new controller first waits for the reports of the
// brokers that were alive, and accepts what they lead. Otherwise it would move partitions away from
// brokers that are about to join.
func (o *Office) start(now time.Time) bool {
	if !o.loop.started {
		o.loop.started = now.Sub(o.began) >= silence || !o.awaited()
	}
	return o.loop.started
}

func (o *Office) awaited() bool {
	for _, b := range o.brokers {
		if !b.reported && b.gone == "" && (b.leads() || o.loop.dirHeartbeats.liveness(b.ID) == beating) {
			return true
		}
	}
	return false
}
