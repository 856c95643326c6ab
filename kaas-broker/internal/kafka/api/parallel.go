package api

import (
	"context"
	"sync"
	"sync/atomic"

	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// How many items of one request are worked on at a time.
const (
	// parallelDescriptions is low, because a description is in memory before it is charged to the
	// response's budget.
	parallelDescriptions = 8
	// parallelChanges is high, because the changes that wait together share a sync.
	parallelChanges = 512
	// parallelPerVolume is the default limit of a volume's concurrent file calls.
	parallelPerVolume = 64
)

// inParallel does the work for 0 to count-1, at most limit at a time, and returns when all is done.
// The caller is the first worker, and each worker starts the next. So work that does not block needs
// few goroutines, and a single item none.
func inParallel(limit, count int, work func(i int)) {
	var taken atomic.Int64
	var workers sync.WaitGroup
	var run func(worker int)
	run = func(worker int) {
		if worker < limit && int(taken.Load())+1 < count {
			workers.Go(func() { run(worker + 1) })
		}
		for {
			i := int(taken.Add(1)) - 1
			if i >= count {
				return
			}
			work(i)
		}
	}
	run(1)
	workers.Wait()
}

// forEachID is inParallel for the groups or transactional ids of a request. With the context that
// work gets, one claim check serves all ids of a coordinator partition.
func forEachID(ctx context.Context, r *protocol.Request, limit, count int, work func(ctx context.Context, i int)) {
	ctx = coordinator.WithArrival(ctx, r.Received)
	inParallel(limit, count, func(i int) { work(ctx, i) })
}
