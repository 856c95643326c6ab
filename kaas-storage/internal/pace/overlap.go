// Package pace has small control loops that learn from the times of earlier file calls: whether a
// commit waits for more batches, whether commits overlap, and how large a piece of a transfer is. It
// also limits rates. It affects only latency and the number of calls, so every decision is safe.
// Package bandwidth decides when a transfer may begin.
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
)

// Overlap decides for one volume whether a commit may begin while earlier ones wait for their claim
// checks. The zero value says no. It is safe for concurrent use.
type Overlap struct {
	allowed atomic.Bool

	mu            sync.Mutex
	checks        int // up to smoothing
	average, last time.Duration
	// lowest is the time of a check that waits in no queue. Two checks in a row must have been as
	// fast. An average would be too high for a broker that starts at a budget.
	lowest time.Duration
}

// Allowed reports whether checks wait for a server, and take at most about twice as long as they
// did at best. A check is the same work each time, so a slower one has waited in a queue, as calls do
// at a budget. More calls would only make that queue longer.
func (o *Overlap) Allowed() bool { return o.allowed.Load() }

// Checked records how long a claim check took.
func (o *Overlap) Checked(took time.Duration) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if slower := max(took, o.last); o.checks < 2 || slower < o.lowest {
		o.lowest = slower
	}
	o.last = took
	o.checks = min(o.checks+1, smoothing)
	o.average += (min(took, 2*o.limit()) - o.average) / time.Duration(o.checks) // one stall is no queue
	o.allowed.Store(o.lowest >= remoteCheck && o.average <= o.limit())
}

func (o *Overlap) limit() time.Duration { return 2*o.lowest + jitter }
