package pace

import (
	"sync"
	"sync/atomic"
	"time"
)

// MaxInFlight bounds the commits of a partition or a journal that have begun and not ended.
const MaxInFlight = 4

const (
	// A claim check that takes less than this has asked no server.
	remoteCheck = 100 * time.Microsecond
	// jitter is how much longer a check can seem on a busy machine.
	jitter = 500 * time.Microsecond
	// smoothing is about how many checks the average covers.
	smoothing = 16
	// queueFactor is how many times its best time a check may take before it counts as queued.
	queueFactor = 2
	// stallFactor caps a check's weight in the average, as a multiple of Overlap.limit.
	stallFactor = 2
)

// Overlap decides for one volume whether a commit may begin while earlier ones wait for their claim
// checks. The zero value says no. It is safe for concurrent use.
//
// Overlapping commits hide the round trip of a check, but they make more calls. That helps only
// while the file server has calls to spare. Many servers limit the calls per second, and queue the
// rest. A check is the same work each time, so one that takes longer than usual has waited in such
// a queue. Overlap therefore compares a moving average of the checks with their best time.
type Overlap struct {
	allowed atomic.Bool

	mu            sync.Mutex
	checks        int // how many were recorded, up to smoothing
	average, last time.Duration
	// lowest estimates the time of a check that waits in no queue. It is the best time that two
	// checks in a row have both met, so one lucky check cannot set it. An average would include the
	// queue if the server is already at its limit when the broker starts.
	lowest time.Duration
}

// Allowed reports whether checks reach a server, and do not wait in a queue there.
func (o *Overlap) Allowed() bool { return o.allowed.Load() }

// Checked records how long a claim check took.
func (o *Overlap) Checked(took time.Duration) {
	o.mu.Lock()
	defer o.mu.Unlock()
	pair := max(took, o.last) // the time that this check and the previous one have both met
	// The first check has no predecessor, so the second replaces its estimate in any case.
	if o.checks < 2 || pair < o.lowest {
		o.lowest = pair
	}
	o.last = took
	o.checks = min(o.checks+1, smoothing)

	// The sample is capped, so that a single stall does not switch overlapping off.
	sample := min(took, stallFactor*o.limit())
	o.average += (sample - o.average) / time.Duration(o.checks)
	o.allowed.Store(o.lowest >= remoteCheck && o.average <= o.limit())
}

// limit is the highest average that shows no queue.
func (o *Overlap) limit() time.Duration { return queueFactor*o.lowest + jitter }
