package bandwidth

import (
	"cmp"
	"math"
	"slices"
	"sync/atomic"
	"time"
)

const (
	// windowBase is added to each broker's limit, which evens out their shares of the bandwidth.
	windowBase = 256 << 10
	// assumedRate is the rate in bytes a second before the first commit. It weighs as much as
	// assumedSeconds of measurements.
	assumedRate    = 3 << 20
	assumedSeconds = 0.1
	// windowHangTimeout is far above Commit.Queue, so that a slow server does not get a second window.
	windowHangTimeout = 5 * time.Second
)

// window bounds the bytes that large commits have in flight. The copies of takeovers have a window
// of their own, in which they count as commits. The limit is windowBase, plus what the server
// completes within Commit.Queue at the measured rate.
//
// Partitions share the bandwidth evenly by bytes, so a small commit passes large ones. With that
// rule alone, a large commit would wait for its own size times the number of busy partitions. In
// plain arrival order, a small commit would wait for every large one of a flood.
//
// So the window combines the two. Commits go by Commit.order, which gives the even shares, but the
// bytes that pass a commit never exceed those that were waiting when it arrived (Commit.passable).
// Whatever the sizes and the number of partitions, a commit waits at most twice as long as in
// arrival order. Only urgent commits, pauses and hangs add to that.
type window struct {
	queue

	rate atomic.Int64 // bytes a second while commits run; 0 before the first

	// Guarded by mu.
	waiting []*Commit // in arrival order
	// served is the virtual clock of fair queueing, in bytes. Each admission advances it by what each
	// waiting commit would have got, if all of them had shared the admitted bytes evenly.
	served    int64
	completed time.Time // when a commit was last stored

	// The rate is bytes divided by seconds. Both sums decay only while commits run, so an idle
	// window keeps its rate.
	bytes   float64   // of stored commits, plus the credit of headroomLocked
	seconds float64   // during which commits were in flight
	timedTo time.Time // the time up to which seconds has been counted
}

// Commit is one passage through a window.
type Commit struct {
	Bytes int64
	// Queue is the longest queue that is tolerated on the server: the time that the server may need
	// for the commits in flight. It sets the window's limit.
	Queue time.Duration
	// Urgent puts a waiting commit first, also during a pause. It may be nil.
	Urgent *Urgency
	// Stalled reports a volume that hangs. It is called only for a commit that had to wait, once the
	// window has completed no commit for Deadline. It may be nil.
	Stalled  func()
	Deadline time.Duration

	transfer

	order    int64     // the value of window.served at which an even share would complete it
	passable int64     // the bytes of later commits that may still be admitted before it
	began    time.Time // its admission
	admitted chan struct{}
	watchdog *time.Timer
}

func (c *Commit) isUrgent() bool { return c.Urgent != nil && c.Urgent.urgent }

func newWindow() *window {
	w := &window{bytes: assumedRate * assumedSeconds, seconds: assumedSeconds}
	w.policy = w
	w.hangTimeout = windowHangTimeout
	return w
}

func (w *window) bytesPerSecond() float64 { return float64(cmp.Or(w.rate.Load(), assumedRate)) }

func (w *window) limit(queueTime time.Duration) int64 {
	return windowBase + int64(queueTime.Seconds()*w.bytesPerSecond())
}

// enter queues a commit, which may begin when the returned channel is closed, or at once if the
// channel is nil. leave must follow in any case.
func (w *window) enter(c *Commit) (admitted <-chan struct{}) {
	w.mu.Lock()
	defer w.mu.Unlock()
	c.cost = c.Bytes
	c.order = w.served + c.Bytes
	for _, earlier := range w.waiting {
		c.passable += earlier.Bytes
	}
	w.waiting = append(w.waiting, c)
	w.admitLocked()
	if c.begun {
		return nil
	}
	c.admitted = make(chan struct{})
	if c.Stalled != nil {
		c.watchdog = time.AfterFunc(c.Deadline, func() { w.checkDeadline(c) })
	}
	return c.admitted
}

func (w *window) setUrgent(u *Urgency, urgent bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	u.urgent = urgent
	w.admitLocked()
}

// leave ends a commit, or its wait. stored says that its bytes have reached the server.
func (w *window) leave(c *Commit, stored bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if c.watchdog != nil {
		c.watchdog.Stop()
		c.watchdog = nil
	}
	if !c.begun {
		w.waiting = slices.DeleteFunc(w.waiting, func(other *Commit) bool { return other == c })
	}
	w.countTimeLocked()
	if stored {
		w.bytes += float64(c.Bytes) + w.headroomLocked(c)
		w.rate.Store(max(int64(w.bytes/w.seconds), 1))
		w.completed = time.Now()
	}
	w.endLocked(&c.transfer)
	w.admitLocked()
}

// headroomLocked returns the bytes with which a fast commit is credited beyond its own while others
// wait. They raise the measured rate, so that the limit can double with each round trip. Without
// that credit, a burst would wait for seconds.
func (w *window) headroomLocked(c *Commit) float64 {
	if len(w.waiting) == 0 || w.pauses > 0 {
		return 0
	}
	// spare is 0 for a commit that has taken all of Commit.Queue, and 1 for one that has taken half.
	took := max(time.Since(c.began), 1)
	spare := min(max(float64(c.Queue)/float64(took)-1, 0), 1)
	// This many bytes in the sum raise the limit by spare times the commit's size.
	return spare * float64(c.Bytes) * w.seconds / c.Queue.Seconds()
}

// queueTime estimates how long the server needs for the commits in flight.
func (w *window) queueTime() time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	return time.Duration(float64(w.inFlight) / w.bytesPerSecond() * float64(time.Second))
}

func (w *window) hasWaiting() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return len(w.waiting) > 0
}

// admitLocked begins waiting commits until the next one does not fit, or a pause stops it.
func (w *window) admitLocked() {
	for len(w.waiting) > 0 {
		next := w.nextLocked()
		c := w.waiting[next]
		if w.pauses > 0 && !c.isUrgent() {
			return
		}
		if !w.fitsLocked(&c.transfer, w.limit(c.Queue)) {
			return
		}
		w.served += c.Bytes / int64(len(w.waiting))
		for _, passed := range w.waiting[:next] {
			passed.passable -= c.Bytes
		}
		w.waiting = slices.Delete(w.waiting, next, next+1)

		w.countTimeLocked()
		w.beginLocked(&c.transfer)
		c.began = time.Now()
		if c.admitted != nil {
			close(c.admitted)
		}
	}
}

// nextLocked returns the index of the commit to admit next. That is the first urgent one, or else
// the one with the lowest order among those that may pass all earlier commits. The oldest commit
// has none to pass, so it is always a candidate.
func (w *window) nextLocked() (next int) {
	passable := int64(math.MaxInt64)
	for i, c := range w.waiting {
		if c.isUrgent() {
			return i
		}
		if c.Bytes <= passable && c.order < w.waiting[next].order {
			next = i
		}
		passable = min(passable, c.passable)
	}
	return next
}

// noteHangLocked is called by the queue before it stops counting the transfers in flight.
func (w *window) noteHangLocked() { w.countTimeLocked() }

// countTimeLocked adds the time since its last call to w.seconds, if commits were in flight. It
// must therefore precede each change of inFlight. The sums decay with a time constant of one
// second, so the rate covers about the last two seconds.
func (w *window) countTimeLocked() {
	now := time.Now()
	if w.inFlight > 0 {
		elapsed := now.Sub(w.timedTo).Seconds()
		decay := math.Exp(-elapsed)
		w.bytes *= decay
		w.seconds = w.seconds*decay + elapsed
	}
	w.timedTo = now
}

// checkDeadline runs when the watchdog of c fires. It calls c.Stalled if no commit has completed
// for c.Deadline, and otherwise sets the watchdog again. The watchdog keeps running after c is
// admitted, or a hung volume would give c one deadline for its wait and another for its write.
func (w *window) checkDeadline(c *Commit) {
	w.mu.Lock()
	active := c.watchdog != nil
	left := c.Deadline - time.Since(w.completed)
	if active && left > 0 {
		c.watchdog.Reset(left)
	}
	w.mu.Unlock()
	if active && left <= 0 {
		c.Stalled()
	}
}
