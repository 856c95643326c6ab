package storage

import (
	"context"
	"fmt"
	"time"
)

// maxGroup bounds the bytes of one vectored write, so that the first waiter of a group is not kept
// by an endless queue.
const maxGroup = 4 << 20

// committer takes the commit groups of one partition to the disk, in order. Its goroutine lives
// while there is work.
type committer struct {
	p    *Partition
	work func() // calls run; made once, because every burst of appends starts it

	// Guarded by Partition.mu.
	groups    []*commitGroup // not yet published, oldest first
	running   bool
	unsynced  unsynced
	synced    int64 // behind the last record that is synced and checked
	syncWaits []syncWait

	// Only the goroutine uses these.
	watch       *watchdog
	lastWritten *segment
	lastBegan   time.Time
}

// unsynced is what was written and not synced. Journaled commits stay so until the journal is
// trimmed, others for a second at most.
type unsynced struct {
	segments  []*segment // oldest first
	directory bool       // a new segment's name
	bytes     int64      // that are not in a journal either
	records   int64      // likewise
	due       bool       // the longest delay has passed
	timer     *time.Timer
	// unjournaled is set when a group was published without a sync or a journal entry.
	unjournaled bool
}

// clear keeps the capacity of the list, which every commit fills again.
func (u *unsynced) clear() {
	u.stopTimer()
	clear(u.segments)
	*u = unsynced{segments: u.segments[:0]}
}

func (u *unsynced) stopTimer() {
	if u.timer != nil {
		u.timer.Stop()
	}
}

// syncWait is a caller that needs everything below offset synced and checked, whatever
// FlushMessages says.
type syncWait struct {
	offset int64
	done   chan error // of capacity 1
}

func newCommitter(p *Partition, synced int64) *committer {
	c := &committer{p: p, synced: synced}
	c.watch = c.newWatchdog()
	c.work = func() {
		defer p.work.Done()
		c.run()
	}
	return c
}

func (c *committer) newWatchdog() *watchdog {
	return &watchdog{deadline: c.p.engine.options.IODeadline, expired: func() {
		c.p.fail(fmt.Errorf("commit of %s: %w", c.p.label, ErrStalled))
	}}
}

// openGroupLocked returns the group that takes the next append to s.
func (c *committer) openGroupLocked(s *segment, size int64) *commitGroup {
	if n := len(c.groups); n > 0 {
		g := c.groups[n-1]
		if !g.started && g.segment == s && g.bytes+size <= maxGroup {
			return g
		}
	}
	g := newCommitGroup(s)
	c.groups = append(c.groups, g)
	return g
}

// groupOfLocked returns the group that holds offset, or nil if that is published.
func (c *committer) groupOfLocked(offset int64) *commitGroup {
	for _, g := range c.groups {
		if offset < g.end {
			return g
		}
	}
	return nil
}

func (c *committer) startLocked() {
	if c.running || c.p.err != nil || c.p.suspended.err != nil {
		return
	}
	c.running = true
	c.p.work.Add(1)
	go c.work()
}

func (c *committer) run() {
	for {
		c.awaitInterval()
		next, more := c.next()
		if !more {
			return
		}
		c.lastBegan = next.began
		err := c.commit(next)
		if isFull(err) {
			err = c.commitWhenFull(next, err)
		}
		if next.journal != nil {
			next.journal.committing.Add(-1)
		}
		if err != nil {
			if !c.p.suspend(err) {
				c.p.fail(c.p.claim.explain(err))
			}
			return
		}
		c.measureIfDue()
	}
}

// awaitInterval lets a small group of an unbound partition grow. For a bound one the journal keeps
// the interval.
func (c *committer) awaitInterval() {
	p, o := c.p, &c.p.engine.options
	if o.CommitInterval <= 0 || p.journaling.binding.Load() != nil || p.config.Load().FlushMessages > 1 {
		return
	}
	p.mu.Lock()
	small := len(c.groups) == 1 && c.groups[0].bytes <= o.Journal.MaxGroupBytes
	p.mu.Unlock()
	if wait := o.CommitInterval - time.Since(c.lastBegan); small && wait > 0 {
		select {
		case <-time.After(wait):
		case <-p.ended:
		}
	}
}

// next takes the oldest group, and decides how its commit ends.
func (c *committer) next() (next commit, more bool) {
	c.p.mu.Lock()
	defer c.p.mu.Unlock()
	if c.p.err != nil {
		return commit{}, false
	}
	var g *commitGroup
	if len(c.groups) > 0 {
		g = c.groups[0]
		g.started = true
		c.unsynced.bytes += g.bytes
		c.unsynced.records += g.records
	}
	next = commit{kind: withoutSync, group: g, began: time.Now()}
	switch {
	case c.syncDueLocked(g):
		next.kind, next.journal = c.chooseLocked(g)
	case g == nil:
		c.running = false
		return commit{}, false
	}
	return next, true
}

func (c *committer) syncDueLocked(g *commitGroup) bool {
	u := &c.unsynced
	if g == nil && len(u.segments) == 0 {
		return false
	}
	flush := c.p.config.Load().FlushMessages
	if g != nil && (flush <= 1 || g.sync) {
		return true
	}
	return u.due || len(c.syncWaits) > 0 || u.records >= max(flush, 1) || u.bytes >= maxUnsynced || len(u.segments) >= maxUnsyncedSegments
}

// syncSoonLocked asks for a sync of what is written, and does not wait for it.
func (c *committer) syncSoonLocked() {
	c.unsynced.due = true
	c.startLocked()
}

// syncTo waits until everything below offset is synced and checked.
func (c *committer) syncTo(ctx context.Context, offset int64) error {
	p := c.p
	p.mu.Lock()
	if p.err != nil {
		defer p.mu.Unlock()
		return p.err
	}
	if c.synced >= offset {
		p.mu.Unlock()
		return nil
	}
	if err := p.suspended.err; err != nil {
		p.mu.Unlock()
		return err
	}
	wait := syncWait{offset: offset, done: make(chan error, 1)}
	c.syncWaits = append(c.syncWaits, wait)
	c.startLocked()
	p.mu.Unlock()
	select {
	case err := <-wait.done:
		return err
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// finishSyncWaitsLocked wakes the callers whose offset is synced, or all of them with an error.
func (c *committer) finishSyncWaitsLocked(err error) {
	kept := c.syncWaits[:0]
	for _, w := range c.syncWaits {
		if err == nil && w.offset > c.synced {
			kept = append(kept, w)
			continue
		}
		w.done <- err
	}
	c.syncWaits = kept
}

// failLocked fails every group that is not published, and every wait for a sync.
func (c *committer) failLocked(err error) {
	for _, g := range c.groups {
		c.p.volume.space.written.Add(g.bytes)
		g.finish(err)
	}
	c.groups = nil
	c.unsynced.stopTimer()
	c.finishSyncWaitsLocked(err)
}
