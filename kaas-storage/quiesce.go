package storage

import (
	"context"
	"sync"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

const (
	// maxQuiesce bounds how long Quiesce holds transfers, also if its caller hangs.
	maxQuiesce = 1500 * time.Millisecond
	// emptyQueue is the QueueTime that Quiesce neglects, and its polling interval.
	emptyQueue = 5 * time.Millisecond
)

// QueueTime estimates how long a file call would now wait behind this process's own large
// transfers, as far as Engine.SetIOLimits tracks them. It makes no file call.
func (v *Volume) QueueTime() time.Duration {
	if v.core == nil {
		return 0
	}
	return v.core.Traffic.Commits.QueueTime() + v.core.Traffic.Copies.QueueTime() + v.core.Reads.QueueTime()
}

// Quiesce holds new large transfers, waits for those in flight, and calls probe, which can then
// tell a slow mount from a busy one. Transfers resume when probe returns, or after 1.5 s. If the
// wait takes that long, or ctx ends, probe is not called.
func (v *Volume) Quiesce(ctx context.Context, probe func()) {
	hold := func(delta int) {
		if v.core != nil {
			v.core.Traffic.Commits.Hold(delta)
			v.core.Traffic.Copies.Hold(delta)
			v.core.Reads.Hold(delta)
		}
	}
	ctx, cancel := context.WithTimeout(ctx, maxQuiesce)
	defer cancel()
	hold(1)
	resume := sync.OnceFunc(func() { hold(-1) })
	defer resume()
	context.AfterFunc(ctx, resume)
	for v.QueueTime() > emptyQueue {
		if retry.Sleep(ctx, emptyQueue) != nil {
			return
		}
	}
	probe()
}
