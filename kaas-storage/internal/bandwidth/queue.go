package bandwidth

import (
	"slices"
	"sync"
	"time"
)

// An Account has three limits: a window for commits, a window for copies, and the gate for reads
// and background work. This file has what they share. Each embeds a queue, which counts the bytes
// in flight, and is that queue's policy, which keeps the waiting transfers and decides which begin.

// maxPause bounds every pause, also if its caller hangs or never calls again.
const maxPause = 1500 * time.Millisecond

// pausable is a class of work. Its pauses are counted, so that they can overlap.
type pausable interface {
	addPauses(count int)
}

// pause stops classes of work until resume is called, or for maxPause. Further calls of resume do
// nothing.
func pause(classes ...pausable) (resume func()) {
	for _, class := range classes {
		class.addPauses(1)
	}
	end := sync.OnceFunc(func() {
		for _, class := range classes {
			class.addPauses(-1)
		}
	})
	limit := time.AfterFunc(maxPause, end)
	return func() {
		limit.Stop()
		end()
	}
}

// policy is what a window and the gate decide differently. Its methods run with queue.mu locked.
type policy interface {
	// admitLocked begins the waiting transfers that fit.
	admitLocked()
	// noteHangLocked is called just before the transfers in flight stop counting.
	noteHangLocked()
}

// queue is what a window and the gate have in common: the bytes in flight, the pauses, and the rule
// for a hang. These invariants hold whenever mu is free:
//
//   - inFlight is the sum of the costs in counted.
//   - hangTimer runs while counted is not empty.
//   - No transfer waits that the policy would admit now, because each change ends in admitLocked.
//
// The hang timeout runs for the oldest transfer only, and begins again when that ends. A timeout for
// each transfer would mistake a long queue on a slow server for a hang, and would then send more.
type queue struct {
	policy policy

	mu       sync.Mutex
	pauses   int         // how many are in effect
	counted  []*transfer // those in flight that began since the last hang, oldest first
	inFlight int64

	hangTimeout time.Duration
	oldestSince time.Time // when counted[0] became the oldest
	hangTimer   *time.Timer
}

// transfer is one passage through a queue.
type transfer struct {
	cost  int64 // the bytes that it counts for
	begun bool
}

func (q *queue) addPauses(count int) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.pauses += count
	q.policy.admitLocked()
}

// fitsLocked reports whether a transfer stays within a limit. With nothing in flight, a transfer of
// any size fits.
func (q *queue) fitsLocked(t *transfer, limit int64) bool {
	return q.inFlight == 0 || q.inFlight+t.cost <= limit
}

func (q *queue) beginLocked(t *transfer) {
	t.begun = true
	q.inFlight += t.cost
	q.counted = append(q.counted, t)
	if len(q.counted) == 1 {
		q.watchOldestLocked()
	}
}

// endLocked stops counting t. It does nothing for a transfer that has not begun, or has stopped
// counting after a hang. The caller then calls admitLocked.
func (q *queue) endLocked(t *transfer) {
	index := slices.Index(q.counted, t)
	if index < 0 {
		return
	}
	q.inFlight -= t.cost
	q.counted = slices.Delete(q.counted, index, index+1)
	switch {
	case len(q.counted) == 0:
		q.hangTimer.Stop()
	case index == 0:
		q.watchOldestLocked()
	}
}

// watchOldestLocked restarts the hang timeout, for a transfer that has just become the oldest.
func (q *queue) watchOldestLocked() {
	q.oldestSince = time.Now()
	if q.hangTimer == nil {
		q.hangTimer = time.AfterFunc(q.hangTimeout, q.checkForHang)
		return
	}
	q.hangTimer.Reset(q.hangTimeout)
}

// checkForHang runs when hangTimer fires. If the oldest transfer has exceeded the timeout, all
// transfers in flight stop counting, so that the waiting ones can begin.
func (q *queue) checkForHang() {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.counted) == 0 {
		return
	}
	// The oldest transfer or the timeout may have changed since the timer was set.
	if left := q.hangTimeout - time.Since(q.oldestSince); left > 0 {
		q.hangTimer.Reset(left)
		return
	}
	q.policy.noteHangLocked()
	q.counted = nil
	q.inFlight = 0
	q.policy.admitLocked()
}

// barrier is a class of work that waits only for pauses, and has no limit of bytes. Background work
// passes one before it enters the gate, so that a failover can pause it without pausing the reads.
type barrier struct {
	mu      sync.Mutex
	pauses  int
	resumed chan struct{} // closed when the last pause ends; nil without a pause
}

func (b *barrier) addPauses(count int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.pauses += count
	switch {
	case b.pauses > 0 && b.resumed == nil:
		b.resumed = make(chan struct{})
	case b.pauses == 0:
		close(b.resumed)
		b.resumed = nil
	}
}

// await waits for the end of the current pauses. It reports false if canceled is closed first.
func (b *barrier) await(canceled <-chan struct{}) bool {
	b.mu.Lock()
	resumed := b.resumed
	b.mu.Unlock()
	if resumed == nil {
		return true
	}
	select {
	case <-resumed:
		return true
	case <-canceled:
		return false
	}
}
