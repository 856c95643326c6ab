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

// handoverQueue lets expensive handovers begin in turns. A turn is a group of handovers that begin
// together. If all began at once, they would share the CPU, and the clients of each would wait for
// all of them. A partition is still served while it waits here. The constants are in pacing.go.
//
// Two kinds of handover are expensive: that of a partition with a large manifest, and that of a
// large slot, which is a coordinator partition with a long log for its next leader to replay.
//
// A turn has at most handoverBudget bytes of manifests, or one larger manifest. One goroutine runs
// the turns, one after another, for as long as any handover waits. No handover waits longer than
// maxHandoverDelay; see awaitHandoverTurn.
type handoverQueue struct {
	mu      sync.Mutex
	waiting []*queuedHandover
	running bool // a goroutine is in runTurns
}

// queuedHandover is one handover that waits for its turn.
type queuedHandover struct {
	key   assignment.Key
	epoch storage.Epoch // of the leadership that is handed over
	size  int64         // of the manifest in bytes, or sizeOfLargeSlot
	begin chan struct{} // closed when its turn begins
}

// sizeOfLargeSlot marks the handover of a large slot, which is queued for the length of its log and
// not for its manifest. The value is below the size of every queued manifest, so large slots sort
// last and use none of a turn's budget.
const sizeOfLargeSlot = 0

func (h *queuedHandover) isLargeSlot() bool { return h.size == sizeOfLargeSlot }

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

// runTurns runs one turn after another until the queue is empty. Turns must not overlap: a consumer
// validates all its moved partitions in one request, and would wait for the sum of the turns.
func (m *Manager) runTurns() {
	// The controller moves several partitions in one step. This wait lets all their requests for a
	// handover arrive, so that the first turn can choose among them.
	_ = retry.Sleep(m.ctx, requestTime)
	for turn := m.handovers.beginTurn(); len(turn) > 0; turn = m.handovers.beginTurn() {
		m.awaitTurnEnd(turn)
	}
}

// awaitTurnEnd returns when the new leaders serve all partitions of a turn, or the turn times out.
func (m *Manager) awaitTurnEnd(turn []*queuedHandover) {
	// The timeout is maxTurn. If the largest manifest has n times handoverBudget, it is n times
	// maxTurn, with n at most maxTurns.
	largestManifest := turn[0].size
	budgets := min(max(largestManifest/handoverBudget, 1), maxTurns)
	ctx, cancel := context.WithTimeout(m.ctx, maxTurn*time.Duration(budgets))
	defer cancel()
	allTakenOver := func() bool { return !slices.ContainsFunc(turn, m.delaysNextTurn) }
	if m.awaitPlan(ctx, allTakenOver) == nil {
		// The new leaders need a moment to answer the requests that have waited for the takeovers.
		_ = retry.Sleep(ctx, requestTime)
	}
}

// delaysNextTurn reports whether a partition still waits for its new leader. Every takeover raises
// the leader epoch, so the wait is over when the plan shows a higher epoch than the one that was
// handed over. A large slot never delays the next turn.
func (m *Manager) delaysNextTurn(h *queuedHandover) bool {
	return !h.isLargeSlot() && m.options.Plan.Epoch(h.key) <= int32(h.epoch)
}

// beginTurn lets the handovers begin that fit the budget, and at least one if any waits. It returns
// them with the largest manifest first. Large slots share the last turn.
//
// The largest manifests get the first turns. All handovers that still wait at maxHandoverDelay
// begin at once, and those should be the cheapest.
func (q *handoverQueue) beginTurn() (turn []*queuedHandover) {
	q.mu.Lock()
	defer q.mu.Unlock()
	slices.SortStableFunc(q.waiting, func(a, b *queuedHandover) int { return cmp.Compare(b.size, a.size) })
	var usedBytes int64
	q.waiting = slices.DeleteFunc(q.waiting, func(h *queuedHandover) bool {
		turnHasManifest := usedBytes > 0
		overBudget := usedBytes+h.size > handoverBudget
		if turnHasManifest && (h.isLargeSlot() || overBudget) {
			return false // it waits for a later turn
		}
		usedBytes += h.size
		turn = append(turn, h)
		close(h.begin)
		return true
	})
	q.running = len(turn) > 0
	return turn
}
