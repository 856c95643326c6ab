package ownership

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

// handoverQueue lets the handovers of large manifests go in turns. Together they would share the
// CPU, and the clients of each would wait for all of them. A partition is served while it waits
// here.
//
// A turn has at most handoverBudget bytes of manifests, or one larger manifest. One goroutine runs
// the turns, one after another, for as long as any handover waits. No handover waits longer than
// maxHandoverDelay; see awaitHandoverTurn.
type handoverQueue struct {
	mu      sync.Mutex
	waiting []*queuedHandover
	running bool // runTurns
}

type queuedHandover struct {
	key   assignment.Key
	epoch storage.Epoch
	size  int64 // of the manifest; 0 for a large slot
	begin chan struct{}
}

// queueHandover returns when the turn of h begins, or ctx ends.
func (m *Manager) queueHandover(ctx context.Context, h *queuedHandover) {
	q := &m.handovers
	h.begin = make(chan struct{})
	q.mu.Lock()
	q.waiting = append(q.waiting, h)
	if !q.running {
		q.running = true
		m.work.Go(m.runTurns)
	}
	q.mu.Unlock()
	select {
	case <-h.begin:
	case <-ctx.Done():
		q.mu.Lock()
		defer q.mu.Unlock()
		q.waiting = slices.DeleteFunc(q.waiting, func(other *queuedHandover) bool { return other == h })
	}
}

// runTurns begins a turn when all partitions of the last one are served, or it has timed out. A
// consumer validates its moved partitions in one request, so overlapping turns would add up.
func (m *Manager) runTurns() {
	_ = retry.Sleep(m.ctx, requestTime) // the requests of one step arrive about together
	for turn := m.handovers.beginTurn(); len(turn) > 0; turn = m.handovers.beginTurn() {
		budgets := min(max(turn[0].size/handoverBudget, 1), maxTurns)
		ctx, cancel := context.WithTimeout(m.ctx, maxTurn*time.Duration(budgets))
		moving := func(h *queuedHandover) bool { return h.size > 0 && m.options.Plan.Epoch(h.key) <= int32(h.epoch) }
		if m.awaitPlan(ctx, func() bool { return !slices.ContainsFunc(turn, moving) }) == nil {
			_ = retry.Sleep(ctx, requestTime)
		}
		cancel()
	}
}

// beginTurn releases the handovers that fit the budget, and at least one. The largest go first,
// because all that are left at maxHandoverDelay go together. Large slots share the last turn.
func (q *handoverQueue) beginTurn() (turn []*queuedHandover) {
	q.mu.Lock()
	defer q.mu.Unlock()
	slices.SortStableFunc(q.waiting, func(a, b *queuedHandover) int { return cmp.Compare(b.size, a.size) })
	var used int64
	q.waiting = slices.DeleteFunc(q.waiting, func(h *queuedHandover) bool {
		if used > 0 && (h.size == 0 || used+h.size > handoverBudget) {
			return false
		}
		used += h.size
		turn = append(turn, h)
		close(h.begin)
		return true
	})
	q.running = len(turn) > 0
	return turn
}
