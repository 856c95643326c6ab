package storage

import (
	"context"
	"sync"
	"sync/atomic"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage/internal/segment"
)

// usualBatches is how many batches a group holds without a slice of its own: as many as one client
// has requests under way.
const usualBatches = 5

// commitGroup is a run of appends that share one write, one sync and one fence check.
type commitGroup struct {
	segment  *segment.Segment
	position int64
	buffers  [][]byte
	batches  int
	bytes    int64
	records  int64
	end      int64 // behind the last record
	sync     bool  // a sync is asked for whatever FlushMessages says
	started  bool  // the committer has taken it: it takes no more appends

	writeThrough bool // see AppendOptions

	expected int           // the batches that committer.awaitBurst waits for; 0 if it does not
	grown    chan struct{} // closed when the group has them

	// Only the committer's writer changes these.
	inSegment bool // it is written
	refused   bool // the last attempt to write it has failed
	newFile   bool // an attempt to write it has made the segment's file

	written milestone
	durable milestone

	first [usualBatches][]byte // where buffers begin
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

// forget gives the batches' bytes back.
func (g *commitGroup) forget() {
	g.buffers = nil
	clear(g.first[:])
}

// finish wakes all waiters of the group.
func (g *commitGroup) finish(err error) {
	g.written.reach(err)
	g.durable.reach(err)
}

// milestone is something that happens once, or fails.
type milestone struct {
	reached atomic.Bool // err is set

	mu      sync.Mutex
	err     error
	waiting chan struct{} // made by the first who waits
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

// pending is closed when the milestone is reached; nil when it has been.
func (m *milestone) pending() <-chan struct{} {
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

// wait returns what came of it. A milestone that is reached counts even if ctx has ended too.
func (m *milestone) wait(ctx context.Context) error {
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
