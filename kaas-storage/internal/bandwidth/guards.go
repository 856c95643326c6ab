package bandwidth

import "time"

// The gate is the queue of reads and background work, which this file calls reads. A call is one of
// their transfers. Its cost is its size in bytes, but at least minCost, because even a small call
// takes a round trip.
//
// Two guards each keep a limit on the cost in flight. A large call must fit into the lower one,
// which is between minGate and maxGate (1 and 16 MiB). commitGuard watches the syncs of commits,
// and latencyGuard watches the calls themselves.

const (
	// syncTolerance is the factor by which reads may slow down the syncs of commits.
	syncTolerance = 1.15
	// commitsIdleAfter is the time without a sync after which reads get the whole gate again.
	commitsIdleAfter = time.Second
	// These are about how many syncs the moving averages of commitGuard cover.
	recentSyncs   = 4    // for recent
	usualSyncs    = 16   // for usual
	driftingSyncs = 1024 // for usual, when syncs stay slow although reads are at their lowest limit
)

// commitGuard is the limit of the gate that protects commits. It compares the syncs beside reads with
// those without. A sync within syncTolerance raises the limit by minCost, and a slower one halves it.
// The zero value has the limit maxGate.
type commitGuard struct {
	yielded       int64   // bytes by which the limit is below maxGate
	usual         float64 // moving average of the syncs without reads, in seconds
	recent        float64 // the same of the last few syncs, with reads or without
	lastSync      time.Time
	readSinceSync bool // a call has ended since lastSync
}

func (g *commitGuard) limit() int64 { return maxGate - g.yielded }

// resetIfIdle lifts the limit if no commit has synced for that long.
func (g *commitGuard) resetIfIdle(after time.Duration) {
	if time.Since(g.lastSync) > after {
		g.yielded = 0
	}
}

// noteSync records a commit's sync. reading says that the gate has calls in flight.
func (g *commitGuard) noteSync(took time.Duration, reading bool) {
	seconds := took.Seconds()
	if g.usual == 0 {
		g.usual = seconds
		g.recent = seconds
	}
	g.recent += (seconds - g.recent) / recentSyncs
	limit := g.limit()
	switch {
	case !reading && !g.readSinceSync:
		// No read has disturbed this sync, so it shows the usual time.
		g.usual += (seconds - g.usual) / usualSyncs
	case min(seconds, g.recent) <= syncTolerance*g.usual:
		// Reads yield only if both this sync and the recent average are slow.
		limit += minCost
	case limit > minGate:
		limit /= 2
	default:
		// Reads cannot yield more, so the commits themselves may have changed.
		g.usual += (seconds - g.usual) / driftingSyncs
	}
	g.yielded = maxGate - min(max(limit, minGate), maxGate)
	g.lastSync = time.Now()
	g.readSinceSync = false
}

const (
	// toleratedCall is how long a read may take beside others. Heartbeats wait as long, and the
	// controller counts a wait of 100 ms against a broker.
	toleratedCall = 75 * time.Millisecond
	// On a server where one read alone is slow, twice its time is tolerated, up to maxToleratedCall.
	maxToleratedCall = 500 * time.Millisecond
	// timedCall is the size from which a call's time depends on its bytes, and not on its round
	// trips. The time of a smaller call is ignored.
	timedCall = minCost / 2
	// caution divides the growth of the limit once a call takes 1/caution of the tolerated time. Near
	// the limit, one read that has passed others proves little.
	caution = 4
)

// latencyGuard is the limit of the gate that protects heartbeats, also on a broker without commits.
//
// It assumes that the time of a call is proportional to the cost in flight when it began. Each call
// thus gives a target: the cost in flight that would have taken the tolerated time. The limit falls
// to a target at once. It rises by the call's cost at most, which doubles it in each round trip.
//
// For example, the limit is 4 MiB, 75 ms are tolerated, and a read of 1 MiB fills the gate:
//
//	the read takes  target  new limit
//	10 ms           8 MiB   5 MiB      (a target is at most twice the cost in flight)
//	50 ms           6 MiB   4.25 MiB   (the growth is divided by caution)
//	150 ms          2 MiB   2 MiB
type latencyGuard struct {
	limit int64
	alone time.Duration // the time of the last timed call that ran with at most minGate in flight
}

// noteCall records a call that has returned. inFlight is the gate's cost in flight just before the
// return, and c.inFlight is that at the call's start. Both include the call itself.
func (g *latencyGuard) noteCall(c *call, took time.Duration, inFlight int64) {
	// A fast call in a nearly empty gate proves nothing about a full one.
	target := 2 * c.inFlight
	growth := c.cost
	if c.bytes >= timedCall {
		if max(c.inFlight, inFlight) <= minGate {
			g.alone = took
		}
		tolerated := max(toleratedCall, min(2*g.alone, maxToleratedCall))
		target = min(target, (c.inFlight*int64(tolerated))/int64(max(took, 1)))
		if took > tolerated/caution {
			growth /= caution
		}
	}
	// A call that took too long can only lower the limit, and any other call can only raise it.
	if target < c.inFlight {
		g.limit = max(min(g.limit, target), minGate)
	} else {
		g.limit = max(g.limit, min(target, g.limit+growth))
	}
}
