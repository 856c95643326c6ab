package sharepartition

import (
	"context"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

// callTimeout bounds a call to the coordinator, so that a retry finds the successor of a frozen one.
const callTimeout = 5 * time.Second

// queue has the partitions of one group that wait for a load, a write or their dead letters, oldest
// first. One call is in flight at a time, so all that arrives meanwhile shares the next call and its
// sync.
type queue struct {
	// send makes one call for as many partitions as fit. It returns false to ask for a backoff.
	send    func(ctx context.Context, q *queue) bool
	waiting []*Partition
	running bool
}

func (m *Manager) push(q *queue, p *Partition) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.pushLocked(q, p)
}

func (m *Manager) pushLocked(q *queue, p *Partition) {
	q.waiting = append(q.waiting, p)
	if !q.running && m.ctx.Err() == nil {
		q.running = true
		m.workers.Go(func() { m.drain(q) })
	}
}

// take offers the waiting partitions to add, until that returns false for a full call. A partition
// that is queued again meanwhile waits for the next call.
func (m *Manager) take(q *queue, add func(*Partition) (more bool)) {
	m.mu.Lock()
	waiting := q.waiting
	m.mu.Unlock()
	taken := 0
	for more := true; more && taken < len(waiting); taken++ {
		more = add(waiting[taken])
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	clear(q.waiting[:taken])
	q.waiting = q.waiting[taken:]
}

func (m *Manager) drain(q *queue) {
	backoff := retry.Backoff{Initial: 20 * time.Millisecond, Max: 500 * time.Millisecond}
	for running := true; running; {
		ctx, cancel := context.WithTimeout(m.ctx, callTimeout)
		if q.send(ctx, q) {
			backoff.Reset()
		} else {
			_ = retry.Sleep(m.ctx, backoff.Next()) // the context is checked below
		}
		cancel()
		m.mu.Lock()
		running = len(q.waiting) > 0 && m.ctx.Err() == nil
		q.running = running
		m.mu.Unlock()
	}
}

// storedBytes estimates the size of a share-partition's record with so many ranges.
func (s Source) storedBytes(ranges int) int {
	return 256 + len(s.Group) + len(s.Partition.Topic) + 24*ranges
}
