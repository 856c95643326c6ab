package bandwidth

import (
	"slices"
	"time"
)

// LargestRead is the size in bytes of the largest read that NFS has.
const LargestRead = 1 << 20

const (
	// The gate's limit of the bytes in flight is between these two.
	minGate = LargestRead
	maxGate = 16 * LargestRead
	// A call counts against the limit with its cost, which is its size, but at least minCost. A
	// small read or an open takes a round trip like a large one.
	minCost = LargestRead / 4
	// smallCall is the size in bytes up to which a call counts as small: 16 KiB. The largest gate
	// has room for maxGate / minCost calls, so even then, small calls have only minGate real bytes
	// in flight.
	smallCall = minGate / (maxGate / minCost)
	// maxOvertaking is for how long new demanded reads go before a queued read-ahead. After that
	// time, a request may be waiting for the read-ahead too.
	maxOvertaking = 100 * time.Millisecond
	// maxCalls bounds the threads that a volume that hangs can take.
	maxCalls = 256

	// The gate's hang timeout is hangFactor times the longest recent call, within these bounds.
	minGateHangTimeout = 100 * time.Millisecond
	maxGateHangTimeout = 10 * time.Second
	hangFactor         = 2
	// maxQueueTime caps a call's time in gate.slowest, because a hang is no queue.
	maxQueueTime = time.Second
)

// Priority orders the reads that wait for a volume.
type Priority int

// The priorities, the highest first.
const (
	Demanded Priority = iota // a request waits for it
	Ahead                    // a read-ahead, or background work
)

// gate bounds the reads and the background work in flight. It lets commits go first by keeping the
// server's queue short. There are two limits:
//
//   - The limit of commitGuard shrinks while syncs take longer than they do without reads.
//   - The limit of latencyGuard shrinks while the gate's own calls queue up at the server.
//
// A large call must fit into both. A small call needs only the first, and ignores pauses.
//
// Whatever its size, a call waits only for the calls that arrived before it. A read-ahead also
// waits for the demanded reads that arrive within maxOvertaking after it. Only pauses and hang
// timeouts add to that. The exception is that nothing begins while maxCalls calls are running, even
// if they hang.
type gate struct {
	queue // has mu, the cost in flight, the pauses and the hang timeout

	// Guarded by mu.
	waiting    [Ahead + 1][]*call // by priority, in arrival order
	running    int                // calls in flight, including those that no longer count after a hang
	lastReturn time.Time          // when the last call returned
	commits    commitGuard
	latency    latencyGuard

	// These are the inputs of queueTime. A call is large unless isSmall reports true.
	large     int           // large calls in flight
	slowest   time.Duration // the longest time of the last few large calls
	lastLarge time.Time     // when the last large call returned
}

// call is one transfer that passes through the gate.
type call struct {
	transfer

	bytes    int64
	queued   time.Time
	inFlight int64 // queue.inFlight when it began, with its own cost
	admitted chan struct{}
}

func (c *call) isSmall() bool { return c.bytes <= smallCall }

func newGate() *gate {
	g := &gate{}
	g.policy = g // the queue calls admitLocked and noteHangLocked
	return g
}

// run waits for its turn, and runs a transfer of so many bytes. Closing canceled ends its wait.
func (g *gate) run(canceled <-chan struct{}, priority Priority, bytes int64, do func()) (waited time.Duration, ran bool) {
	c := &call{transfer: transfer{cost: max(bytes, minCost)}, bytes: bytes, queued: time.Now(), admitted: make(chan struct{})}
	atOnce := g.enter(priority, c)
	select {
	case <-c.admitted:
	case <-canceled:
		if g.withdraw(priority, c) {
			return 0, false
		}
	}
	began := time.Now()
	if !atOnce {
		waited = began.Sub(c.queued)
	}
	do()
	g.leave(c, time.Since(began))
	return waited, true
}

// enter reports whether the call has been admitted at once.
func (g *gate) enter(priority Priority, c *call) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	// After a long idle time, what the gate has learned about the server may be wrong.
	if g.running == 0 && c.queued.Sub(g.lastReturn) > maxGateHangTimeout {
		g.hangTimeout = minGateHangTimeout
		g.latency.limit = minGate
	}
	g.waiting[priority] = append(g.waiting[priority], c)
	g.admitLocked()
	return c.begun
}

// withdraw takes a canceled call out of the queue. It reports false if the call has been admitted
// meanwhile, and must therefore run and leave.
func (g *gate) withdraw(priority Priority, c *call) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.waiting[priority] = slices.DeleteFunc(g.waiting[priority], func(other *call) bool { return other == c })
	g.admitLocked()
	return !c.begun
}

// leave ends a call that has run, and adapts the limits and the hang timeout to its duration.
func (g *gate) leave(c *call, took time.Duration) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.latency.noteCall(c, took, g.inFlight)
	g.commits.readSinceSync = true
	g.setHangTimeoutLocked(max(faded(g.hangTimeout), hangFactor*took))
	g.running--
	g.lastReturn = time.Now()
	if !c.isSmall() {
		g.large--
		g.slowest = max(faded(g.slowest), min(took, maxQueueTime))
		g.lastLarge = g.lastReturn
	}
	g.endLocked(&c.transfer)
	g.admitLocked()
}

// faded shortens a maximum by an eighth, so that it forgets a slow call after a few fast ones.
func faded(longest time.Duration) time.Duration { return longest * 7 / 8 }

func (g *gate) setHangTimeoutLocked(timeout time.Duration) {
	g.hangTimeout = min(max(timeout, minGateHangTimeout), maxGateHangTimeout)
}

// noteHangLocked prolongs the hang timeout. Otherwise a server that is only throttled would seem to
// hang again and again, and would get a further gate's worth of calls each time.
func (g *gate) noteHangLocked() { g.setHangTimeoutLocked(hangFactor * g.hangTimeout) }

// admitLocked begins waiting calls in order. It stops at the first that does not fit, so that small
// calls cannot starve a large one.
func (g *gate) admitLocked() {
	// A sync that is queued behind reads is not reported until it ends. So the time without a sync
	// after which commits count as idle is longer by the hang timeout.
	g.commits.resetIfIdle(commitsIdleAfter + g.hangTimeout)
	for g.running < maxCalls {
		next := g.nextLocked()
		if len(g.waiting[next]) == 0 {
			return
		}
		c := g.waiting[next][0]
		if !g.mayBeginLocked(c) {
			return
		}
		g.waiting[next] = g.waiting[next][1:]
		g.beginLocked(&c.transfer)
		c.inFlight = g.inFlight
		g.running++
		if !c.isSmall() {
			g.large++
		}
		close(c.admitted)
	}
}

// nextLocked returns the priority whose first call is next, if any call waits.
func (g *gate) nextLocked() Priority {
	demanded, ahead := g.waiting[Demanded], g.waiting[Ahead]
	if len(demanded) == 0 {
		return Ahead
	}
	if len(ahead) > 0 && demanded[0].queued.Sub(ahead[0].queued) > maxOvertaking {
		return Ahead
	}
	return Demanded
}

func (g *gate) mayBeginLocked(c *call) bool {
	if c.isSmall() {
		return g.fitsLocked(&c.transfer, g.commits.limit())
	}
	return g.pauses == 0 && g.fitsLocked(&c.transfer, min(g.commits.limit(), g.latency.limit))
}

func (g *gate) noteSync(took time.Duration) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.commits.noteSync(took, g.inFlight > 0)
}

// queueTime estimates how long the server needs for the large calls in flight. The kernel reads
// ahead of these calls, so most of them return at once, and the kernel's read continues after the
// last one. So the estimate is the time of the slowest recent call, and it lasts that long after
// the last call has returned.
func (g *gate) queueTime() time.Duration {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.large == 0 && time.Since(g.lastLarge) >= g.slowest {
		return 0
	}
	return g.slowest
}
