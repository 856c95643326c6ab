package readahead

import (
	"slices"
	"sync"
	"time"
)

const (
	// The bounds of the bytes in flight on one volume.
	minWindow = ChunkBytes
	maxWindow = 16 * ChunkBytes
	// minCost is what a small read or an open counts for: it takes a round trip like a large one.
	minCost = ChunkBytes / 4
	// The bounds of Gate.stallTimeout.
	minStallTimeout = 100 * time.Millisecond
	maxStallTimeout = 10 * time.Second
	// maxOvertaking is for how long new demanded reads go before a queued read-ahead. By then a request
	// may be waiting for that, too.
	maxOvertaking = 100 * time.Millisecond
	// maxCalls bounds the threads that a volume that hangs can take.
	maxCalls = 256
	// tolerance is by how much reads may slow down the syncs of commits.
	tolerance = 1.15
	// commitsIdleAfter is the time without a sync after which reads get the whole window again.
	commitsIdleAfter = time.Second
	// toleratedCall is how long a read may take beside others, unless it is about as slow alone.
	// Heartbeats wait as long, and the controller counts a wait of 100 ms against a broker.
	toleratedCall = 75 * time.Millisecond
)

// Priority orders the calls that wait at a Gate.
type Priority int

// The priorities, the highest first.
const (
	Demanded Priority = iota // a request waits for it
	Ahead
)

// Gate bounds the background transfers in flight on one volume. A file server has no priorities, so
// commits go first by keeping its queue short: the window shrinks while syncs take longer than they
// do without reads, and while its own calls queue up. The zero value is ready to use.
//
// Whatever its size, a call waits only for the calls that arrived before it. A read-ahead also waits
// for the demanded reads that arrive within maxOvertaking after it. Only Hold adds to that. Calls
// that hang stop counting after maxStallTimeout at most, until maxCalls of them hang.
type Gate struct {
	// Count, if not nil, learns of each call of Do.
	Count func(bytes int64, waited time.Duration)

	mu       sync.Mutex
	waiting  [Ahead + 1][]*call
	calls    int
	holds    int
	inFlight int64 // bytes of the calls that began since the last stall
	stalls   int
	watchdog *time.Timer
	// stallTimeout is how long the gate waits for any call to return. After that the running calls no
	// longer count, so that a file that hangs does not block the others. It grows with slow calls and
	// with each stall, or a throttled server would get one window after the other.
	stallTimeout time.Duration
	lastReturn   time.Time

	proven int64         // bytes in flight that the server has answered in time
	alone  time.Duration // of the last read that ran within minWindow

	large     int           // calls in flight that are not small
	slowest   time.Duration // of the last few of them, capped because a hang is no queue
	lastLarge time.Time     // when one returned

	yielded  int64   // bytes by which the window is below maxWindow
	usual    float64 // moving average of the syncs without reads, in seconds
	recent   float64 // the same of the last few syncs
	lastSync time.Time
	used     bool // a call has ended since then
}

type call struct {
	cost     int64
	small    bool // a full window of such calls has no more bytes than minWindow
	queued   time.Time
	stalls   int   // Gate.stalls when it began
	inFlight int64 // Gate.inFlight when it began, with its own cost
	admitted chan struct{}
}

// Do waits for its turn, and runs a function that reads so many bytes.
func (g *Gate) Do(priority Priority, bytes int64, read func()) {
	if waited, _ := g.Run(nil, priority, bytes, read); g.Count != nil {
		g.Count(bytes, waited)
	}
}

// Run is Do for any transfer. Closing canceled ends its wait.
func (g *Gate) Run(canceled <-chan struct{}, priority Priority, bytes int64, transfer func()) (waited time.Duration, ran bool) {
	c := &call{cost: max(bytes, minCost), small: bytes <= minWindow/(maxWindow/minCost), queued: time.Now(), admitted: make(chan struct{})}
	g.mu.Lock()
	if g.calls == 0 && c.queued.Sub(g.lastReturn) > maxStallTimeout {
		g.stallTimeout, g.proven = minStallTimeout, minWindow
	}
	g.waiting[priority] = append(g.waiting[priority], c)
	g.admitLocked()
	queued := c.inFlight == 0
	g.mu.Unlock()
	select {
	case <-c.admitted:
	case <-canceled:
		if g.withdraw(priority, c) {
			return 0, false
		}
	}
	began := time.Now()
	if queued {
		waited = began.Sub(c.queued)
	}
	transfer()
	g.mu.Lock()
	defer g.mu.Unlock()
	g.proveLocked(c, bytes, time.Since(began))
	g.stallTimeout, g.lastReturn = max(g.stallTimeout*7/8, 2*time.Since(began)), time.Now()
	g.calls, g.used = g.calls-1, true
	if !c.small {
		g.large, g.slowest, g.lastLarge = g.large-1, max(g.slowest*7/8, min(time.Since(began), time.Second)), time.Now()
	}
	if c.stalls == g.stalls {
		g.inFlight -= c.cost
	}
	if g.watchdog != nil && g.watchdog.Stop() {
		g.watchdog = nil
	}
	g.admitLocked()
	return waited, true
}

// Hold adds 1 or -1 to a counter. While that is positive, no large call begins.
func (g *Gate) Hold(delta int) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.holds += delta
	g.admitLocked()
}

// QueueTime estimates how long the server needs for the large calls in flight. The kernel reads
// ahead of them, so most return at once, and its own read outlasts the last one.
func (g *Gate) QueueTime() time.Duration {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.large == 0 && time.Since(g.lastLarge) >= g.slowest {
		return 0
	}
	return g.slowest
}

// withdraw reports false if the call has been admitted.
func (g *Gate) withdraw(priority Priority, c *call) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.waiting[priority] = slices.DeleteFunc(g.waiting[priority], func(other *call) bool { return other == c })
	g.admitLocked()
	return c.inFlight == 0
}

// proveLocked moves the window towards the bytes that would have taken the tolerated time. That
// protects a broker without commits, too. A small call is slow for its round trips, not its bytes.
func (g *Gate) proveLocked(c *call, bytes int64, took time.Duration) {
	fits, step := 2*c.inFlight, c.cost
	if bytes >= minCost/2 {
		if max(c.inFlight, g.inFlight) <= minWindow {
			g.alone = took
		}
		tolerated := max(toleratedCall, min(2*g.alone, 500*time.Millisecond))
		fits = min(fits, (c.inFlight*int64(tolerated))/int64(max(took, 1)))
		if took > tolerated/4 { // near the limit, one read that has passed others proves little
			step /= 4
		}
	}
	if fits < c.inFlight {
		g.proven = max(min(g.proven, fits), minWindow)
	} else {
		g.proven = max(g.proven, min(fits, g.proven+step))
	}
}

func (g *Gate) admitLocked() {
	g.stallTimeout = min(max(g.stallTimeout, minStallTimeout), maxStallTimeout)
	if time.Since(g.lastSync) > commitsIdleAfter+g.stallTimeout { // a sync may be queued behind reads
		g.yielded = 0
	}
	for queue := g.nextLocked(); len(*queue) > 0 && g.calls < maxCalls; queue = g.nextLocked() {
		c, window := (*queue)[0], maxWindow-g.yielded
		if !c.small {
			if g.holds > 0 {
				return
			}
			window = min(window, g.proven)
		}
		if g.inFlight > 0 && g.inFlight+c.cost > window {
			if g.watchdog == nil {
				g.watchdog = time.AfterFunc(g.stallTimeout, g.stalled)
			}
			return
		}
		g.calls, g.inFlight, c.stalls = g.calls+1, g.inFlight+c.cost, g.stalls
		*queue, c.inFlight = (*queue)[1:], g.inFlight
		if !c.small {
			g.large++
		}
		close(c.admitted)
	}
}

// nextLocked returns the queue whose first call is next. It is empty if no call waits.
func (g *Gate) nextLocked() *[]*call {
	demanded, ahead := g.waiting[Demanded], g.waiting[Ahead]
	if len(demanded) == 0 || len(ahead) > 0 && demanded[0].queued.Sub(ahead[0].queued) > maxOvertaking {
		return &g.waiting[Ahead]
	}
	return &g.waiting[Demanded]
}

func (g *Gate) stalled() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.stalls, g.inFlight, g.watchdog = g.stalls+1, 0, nil
	g.stallTimeout *= 2
	g.admitLocked()
}

// NoteSync adjusts the window to the duration of a commit's sync.
func (g *Gate) NoteSync(took time.Duration) {
	g.mu.Lock()
	defer g.mu.Unlock()
	seconds, window := took.Seconds(), maxWindow-g.yielded
	if g.usual == 0 {
		g.usual, g.recent = seconds, seconds
	}
	g.recent += (seconds - g.recent) / 4
	switch {
	case g.inFlight == 0 && !g.used:
		g.usual += (seconds - g.usual) / 16
	case min(seconds, g.recent) <= tolerance*g.usual:
		window += minCost
	case window > minWindow:
		window /= 2
	default: // reads cannot yield more, so the commits themselves may have changed
		g.usual += (seconds - g.usual) / 1024
	}
	g.yielded = maxWindow - min(max(window, minWindow), maxWindow)
	g.lastSync, g.used = time.Now(), false
}
