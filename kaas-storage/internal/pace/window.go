package pace

import (
	"cmp"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// minWindow is added to each broker's limit, which evens out their shares of the bandwidth.
	minWindow = 256 << 10
	// The rate in bytes a second before any commit, and the seconds of evidence that it stands for.
	assumedRate, assumedSeconds = 3 << 20, 0.1
	// hungAfter is when a commit stops counting, so that one file that hangs blocks no other.
	hungAfter = 5 * time.Second
)

// Window bounds the bytes that large commits have in flight on a file server. The queue then forms
// here, where heartbeats and small commits can pass it. The zero value is ready, also for concurrent
// use.
//
// Partitions share the bandwidth evenly by bytes, so a small commit passes large ones. With that
// rule alone, a large commit would wait for its own size times the number of busy partitions. In
// plain arrival order, a small commit would wait for every large one of a flood.
//
// So the bytes that pass a commit never exceed those that were waiting when it arrived. Whatever the
// sizes and the number of partitions, it waits at most twice as long as in arrival order. Only urgent
// commits, a pause and Hold add to that.
type Window struct {
	rate atomic.Int64 // bytes a second while commits run; 0 before the first

	mu       sync.Mutex
	waiting  []*Commit // in arrival order
	inFlight int64
	served   int64 // the bytes that a commit would have got by now, if all that wait shared evenly
	paused   bool
	holds    int

	bytes, seconds float64 // of rate; they decay only while commits run
	counted        time.Time
	completed      time.Time // of the last commit
}

// Commit is one passage through a Window.
type Commit struct {
	Bytes int64
	Queue time.Duration // see Window.Limit
	// Urgent puts a waiting commit first, also during a pause.
	Urgent *atomic.Bool
	// Stalled is called for a commit that had to wait, once none has completed for Deadline.
	Stalled  func()
	Deadline time.Duration

	order          int64 // Window.served at which an even share would have completed it
	passable       int64 // the bytes of later commits that may still be admitted before it
	counts         bool
	began          time.Time // its admission
	admitted       chan struct{}
	hung, watchdog *time.Timer
}

// Limit returns about the bytes that the server completes within queue.
func (w *Window) Limit(queue time.Duration) int64 {
	return minWindow + int64(queue.Seconds()*float64(cmp.Or(w.rate.Load(), assumedRate)))
}

// Enter queues a commit. It may begin when the channel is closed, or at once if that is nil. Leave
// must follow in any case.
func (w *Window) Enter(c *Commit) (admitted <-chan struct{}) {
	w.mu.Lock()
	defer w.mu.Unlock()
	c.order = w.served + c.Bytes
	for _, earlier := range w.waiting {
		c.passable += earlier.Bytes
	}
	w.waiting = append(w.waiting, c)
	w.admitLocked()
	if !c.counts {
		c.admitted = make(chan struct{})
		c.watchdog = time.AfterFunc(c.Deadline, func() { w.watch(c) })
	}
	return c.admitted
}

// Leave ends a commit, or its wait. stored says that its bytes have reached the server.
func (w *Window) Leave(c *Commit, stored bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if c.watchdog != nil {
		c.watchdog.Stop()
		c.watchdog = nil
	}
	if c.hung != nil {
		c.hung.Stop()
	} else {
		w.waiting = slices.DeleteFunc(w.waiting, func(other *Commit) bool { return other == c })
	}
	if stored {
		w.countTimeLocked()
		w.bytes, w.completed = w.bytes+float64(c.Bytes)+w.headroomLocked(c), time.Now()
		w.rate.Store(max(int64(w.bytes/w.seconds), 1))
	}
	w.releaseLocked(c)
}

// headroomLocked credits a fast commit with further bytes while others wait, so that the limit can
// double with each round trip. The measured rate alone would hold a burst back for seconds.
func (w *Window) headroomLocked(c *Commit) float64 {
	if len(w.waiting) == 0 || w.paused || w.holds > 0 {
		return 0
	}
	spare := min(max(float64(c.Queue)/float64(max(time.Since(c.began), 1))-1, 0), 1)
	return spare * float64(c.Bytes) * w.seconds / c.Queue.Seconds()
}

// Pause stops or resumes the admission of commits that are not urgent.
func (w *Window) Pause(paused bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.paused = paused
	w.admitLocked()
}

// Hold adds 1 or -1 to a counter. While that is positive, the window acts as during a pause.
func (w *Window) Hold(delta int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.holds += delta
	w.admitLocked()
}

// QueueTime estimates how long the server needs for the commits in flight.
func (w *Window) QueueTime() time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	return time.Duration(float64(w.inFlight) / float64(cmp.Or(w.rate.Load(), assumedRate)) * float64(time.Second))
}

// Waiting reports whether any commit waits.
func (w *Window) Waiting() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return len(w.waiting) > 0
}

func (w *Window) admitLocked() {
	for len(w.waiting) > 0 {
		next := w.nextLocked()
		c := w.waiting[next]
		if (w.paused || w.holds > 0) && !c.Urgent.Load() || w.inFlight > 0 && w.inFlight+c.Bytes > w.Limit(c.Queue) {
			return
		}
		w.countTimeLocked()
		w.served += c.Bytes / int64(len(w.waiting))
		for _, passed := range w.waiting[:next] {
			passed.passable -= c.Bytes
		}
		w.waiting = slices.Delete(w.waiting, next, next+1)
		w.inFlight, c.counts, c.began = w.inFlight+c.Bytes, true, time.Now()
		c.hung = time.AfterFunc(hungAfter, func() {
			w.mu.Lock()
			defer w.mu.Unlock()
			w.releaseLocked(c)
		})
		if c.admitted != nil {
			close(c.admitted)
		}
	}
}

// nextLocked returns the index of the first urgent commit. Without one, it chooses the lowest order
// among the commits that may pass all earlier ones. The oldest always may.
func (w *Window) nextLocked() (next int) {
	passable := int64(math.MaxInt64)
	for i, c := range w.waiting {
		if c.Urgent.Load() {
			return i
		}
		if c.Bytes <= passable && c.order < w.waiting[next].order {
			next = i
		}
		passable = min(passable, c.passable)
	}
	return next
}

func (w *Window) releaseLocked(c *Commit) {
	if c.counts {
		w.countTimeLocked()
		w.inFlight, c.counts = w.inFlight-c.Bytes, false
	}
	w.admitLocked()
}

// countTimeLocked must precede each change of inFlight. The rate covers about two seconds.
func (w *Window) countTimeLocked() {
	now := time.Now()
	if w.seconds == 0 {
		w.bytes, w.seconds = assumedRate*assumedSeconds, assumedSeconds
	}
	if w.inFlight > 0 {
		elapsed := now.Sub(w.counted).Seconds()
		decay := math.Exp(-elapsed)
		w.bytes, w.seconds = w.bytes*decay, w.seconds*decay+elapsed
	}
	w.counted = now
}

// watch continues after the admission. Otherwise a hung volume would give a commit two deadlines.
func (w *Window) watch(c *Commit) {
	w.mu.Lock()
	active, left := c.watchdog != nil, c.Deadline-time.Since(w.completed)
	if active && left > 0 {
		c.watchdog.Reset(left)
	}
	w.mu.Unlock()
	if active && left <= 0 {
		c.Stalled()
	}
}
