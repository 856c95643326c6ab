package storage

import (
	"context"
	"sync"
	"sync/atomic"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage/internal/segment"
)

// usualBatches is how many batches fit into a group without a further allocation. It is the number
// of requests that one client has in flight.
const usualBatches = 5

// commitGroup is a series of consecutive appends to one segment that share one write, one sync and
// one claim check.
type commitGroup struct {
	segment  *segment.Segment
	position int64    // the byte position of the first batch in the segment
	buffers  [][]byte // the batches, in their callers' memory; nil after forget
	batches  int
	bytes    int64
	records  int64
	end      int64 // the offset after the last record
	sync     bool  // an append has asked for a sync, whatever FlushMessages says
	started  bool  // the committer has begun its commit, so no append may join

	expected int           // the batches that committer.awaitBurst waits for; 0 if it does not
	grown    chan struct{} // closed when the group has them

	// Only the committer's writer changes these.
	inSegment bool // the group is written to its segment
	refused   bool // the last attempt to write it has failed; see committer.mayWriteAgain
	newFile   bool // its segment had no file at an attempt, so the directory needs a sync

	written milestone // see Ticket.WaitWritten
	durable milestone // see Ticket.WaitDurable

	first [usualBatches][]byte // the initial backing array of buffers
}

func newCommitGroup(s *segment.Segment) *commitGroup {
	g := &commitGroup{segment: s, position: s.Size}
	g.buffers = g.first[:0]
	return g
}

func (g *commitGroup) add(b batch.Batch) {
	g.buffers = append(g.buffers, b)
	g.bytes += int64(len(b))
	g.records += int64(b.Count())
	g.end = b.LastOffset() + 1
	g.batches++
	if g.batches == g.expected {
		close(g.grown)
	}
}

// forget drops the group's references to the batches, whose memory belongs to the callers of
// Append.
func (g *commitGroup) forget() {
	g.buffers = nil
	clear(g.first[:])
}

// finish wakes all waiters of the group with err. A milestone that is already reached keeps its
// result.
func (g *commitGroup) finish(err error) {
	g.written.reach(err)
	g.durable.reach(err)
}

// milestone is something that happens once, or fails. For its waiters, a nil one has happened.
type milestone struct {
	reached atomic.Bool // err is set

	mu      sync.Mutex
	err     error
	waiting chan struct{} // made by the first waiter, and closed by reach
}

// reach wakes every waiter. Only the first call counts.
func (m *milestone) reach(err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.reached.Load() {
		return
	}
	m.err = err
	m.reached.Store(true)
	if m.waiting != nil {
		close(m.waiting)
	}
}

// pending returns a channel that is closed when the milestone is reached, or nil if that has
// already happened.
func (m *milestone) pending() <-chan struct{} {
	if m == nil {
		return nil
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.reached.Load() {
		return nil
	}
	if m.waiting == nil {
		m.waiting = make(chan struct{})
	}
	return m.waiting
}

// wait blocks until the milestone is reached, and returns its error. If ctx has ended too, the
// milestone's result takes precedence.
func (m *milestone) wait(ctx context.Context) error {
	if m == nil {
		return nil
	}
	if pending := m.pending(); pending != nil {
		select {
		case <-pending:
		case <-ctx.Done():
			if !m.reached.Load() {
				return context.Cause(ctx)
			}
		}
	}
	return m.err
}
