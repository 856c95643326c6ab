package storage

import (
	"context"
	"slices"
	"time"
)

// maxGroup bounds the bytes of one vectored write, so that the first waiter of a group is not kept
// by an endless queue.
const maxGroup = 4 << 20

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

// clear keeps the room of the list, which every commit fills again.
func (u *unsynced) clear() {
	clear(u.segments)
	*u = unsynced{segments: u.segments[:0]}
}

// syncWait is somebody who needs everything below offset synced and checked, whatever FlushMessages
// says.
type syncWait struct {
	offset int64
	done   chan error // of capacity 1
}

// openGroupLocked returns the group that takes the next append to s.
func (p *Partition) openGroupLocked(s *segment, size int64) *commitGroup {
	if n := len(p.groups); n > 0 {
		g := p.groups[n-1]
		if !g.started && g.segment == s && g.bytes+size <= maxGroup {
			return g
		}
	}
	g := newCommitGroup(s)
	p.groups = append(p.groups, g)
	return g
}

func (p *Partition) startCommitterLocked() {
	if p.committing || p.err != nil || p.suspended.err != nil {
		return
	}
	p.committing = true
	p.work.Add(1)
	go p.committer()
}

// commitQueued is the committer: it lives while there is work, one at a time.
func (p *Partition) commitQueued() {
	defer p.commitWatch.end()
	for {
		p.awaitCommitInterval()
		g, sync, more := p.nextCommit()
		if !more {
			return
		}
		began := time.Now()
		p.lastCommit = began
		err := p.commit(&p.commitWatch, g, sync)
		if isFull(err) {
			err = p.commitWhenFull(g, sync, err)
		}
		if err != nil {
			if !p.suspend(err) {
				p.fail(p.claim.explain(err))
			}
			return
		}
		if g != nil {
			p.engine.metrics.commit(p.engine.ctx, time.Since(began), g.bytes)
		}
		p.measureIfDue()
	}
}

// awaitCommitInterval lets a small group of an unbound partition grow. For a bound one the journal
// keeps the interval.
func (p *Partition) awaitCommitInterval() {
	o := &p.engine.options
	if o.CommitInterval <= 0 || p.journaling.binding.Load() != nil || p.config.Load().FlushMessages > 1 {
		return
	}
	p.mu.Lock()
	small := len(p.groups) == 1 && p.groups[0].bytes <= o.Journal.MaxGroupBytes
	p.mu.Unlock()
	if wait := o.CommitInterval - time.Since(p.lastCommit); small && wait > 0 {
		select {
		case <-time.After(wait):
		case <-p.ended:
		}
	}
}

// nextCommit takes the oldest group and decides whether a sync follows its write. g is nil when
// only a sync is due.
func (p *Partition) nextCommit() (g *commitGroup, sync, more bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.err != nil {
		return nil, false, false
	}
	if len(p.groups) > 0 {
		g = p.groups[0]
		g.started = true
		p.unsynced.bytes += g.bytes
		p.unsynced.records += g.records
	}
	sync = p.syncDueLocked(g)
	if g == nil && !sync {
		p.committing = false
		return nil, false, false
	}
	return g, sync, true
}

func (p *Partition) syncDueLocked(g *commitGroup) bool {
	if g == nil && len(p.unsynced.segments) == 0 {
		return false
	}
	flush := p.config.Load().FlushMessages
	if g != nil && (flush <= 1 || g.sync) {
		return true
	}
	return p.unsynced.due || len(p.syncWaits) > 0 ||
		p.unsynced.records >= max(flush, 1) || p.unsynced.bytes >= maxUnsynced || len(p.unsynced.segments) >= maxUnsyncedSegments
}

// commit takes one group to the disk. The order is the promise: written, synced with everything
// before it, checked, and only then published and acknowledged.
func (p *Partition) commit(watch *watchdog, g *commitGroup, sync bool) error {
	defer watch.end()
	if !sync {
		if err := p.withPermit(watch, func() error { return p.writeDirect(watch, g) }); err != nil {
			return err
		}
		p.publishWritten(g)
		return nil
	}
	// Loaded after the group was taken: a rebind that clears it from now on waits for this commit.
	if b := p.journaling.binding.Load(); b != nil && b.journal.Err() == nil {
		return p.commitBound(watch, b.journal, g)
	}
	return p.commitDirect(watch, nil, g)
}

// commitDirect syncs the segments. Unless j is nil, a shared check of its claim stands in for a
// check of the partition's.
func (p *Partition) commitDirect(watch *watchdog, j *ownJournal, g *commitGroup) error {
	err := p.withPermit(watch, func() error {
		if err := p.writeDirect(watch, g); err != nil {
			return err
		}
		if err := p.syncWritten(watch); err != nil || j != nil {
			return err
		}
		return p.checkClaim(watch)
	})
	if err == nil && j != nil {
		watch.end() // the journal has its own deadline
		if j.Check(p.engine.ctx) != nil {
			err = p.withPermit(watch, func() error { return p.checkClaim(watch) })
		}
	}
	if err != nil {
		return err
	}
	watch.end()
	p.publishSynced(g)
	return nil
}

// writeDirect writes g, unless it is nil or an attempt to journal it has written it.
func (p *Partition) writeDirect(watch *watchdog, g *commitGroup) error {
	if g == nil || g.inSegment {
		return nil
	}
	if err := p.writeGroup(watch, g, p.config.Load().FlushMessages <= 1); err != nil {
		return err
	}
	p.releaseBuffers(g)
	return nil
}

func (p *Partition) checkClaim(watch *watchdog) error {
	watch.begin()
	began := time.Now()
	if err := p.claim.check(); err != nil {
		return err
	}
	p.engine.metrics.check(p.engine.ctx, time.Since(began))
	p.checks.succeeded(began)
	return nil
}

// withPermit makes file calls with a permit of the volume.
func (p *Partition) withPermit(watch *watchdog, calls func() error) error {
	watch.begin()
	if err := p.enterVolume(); err != nil {
		return err
	}
	defer p.volume.leave()
	return calls()
}

// enterVolume waits for a permit; the watchdog ends the wait by ending the leadership.
func (p *Partition) enterVolume() error {
	select {
	case p.volume.permits <- struct{}{}:
		return nil
	case <-p.ended:
		return ErrClosed
	}
}

// publishWritten moves the watermark behind a write that was not synced (FlushMessages > 1), and
// sees to it that a sync follows.
func (p *Partition) publishWritten(g *commitGroup) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.err != nil {
		return
	}
	p.publishLocked(g)
	p.unsynced.unjournaled = true
	g.segment.checks.until.Store(g.position + g.bytes) // no journal could replace these bytes
	if p.unsynced.timer == nil {
		p.unsynced.timer = time.AfterFunc(p.config.Load().syncDelay(), func() {
			p.mu.Lock()
			defer p.mu.Unlock()
			p.unsynced.due = true
			p.startCommitterLocked()
		})
	}
}

// publishSynced moves the watermark and the synced offset. If the leadership ended meanwhile, by
// the watchdog, nobody is told of a success.
func (p *Partition) publishSynced(g *commitGroup) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.err != nil {
		return
	}
	if p.unsynced.timer != nil {
		p.unsynced.timer.Stop()
	}
	p.unsynced.clear()
	if g != nil {
		p.publishLocked(g)
		p.engine.metrics.commitPaths.Add(p.engine.ctx, 1, directPath...)
	}
	p.synced = p.watermark.Load()
	p.finishSyncWaitsLocked(nil)
	p.checkpointIfDueLocked()
}

// dropGroupsLocked fails the queued groups.
func (p *Partition) dropGroupsLocked(err error) {
	for _, g := range p.groups {
		p.volume.space.written.Add(g.bytes)
		g.finish(err)
	}
	p.groups = nil
}

func (p *Partition) publishLocked(g *commitGroup) {
	p.volume.space.written.Add(g.bytes)
	p.groups = slices.Delete(p.groups, 0, 1)
	g.segment.modified.Store(p.dirty.last.UnixMilli())
	g.segment.reaching.Store(g.end)
	g.segment.committed.Store(g.position + g.bytes)
	g.segment.end.Store(g.end)
	p.watermark.Store(g.end)
	p.transactions.advance(g.end)
	g.finish(nil)
	p.notifyLocked()
}

// syncTo waits until everything below offset is synced and checked.
func (p *Partition) syncTo(ctx context.Context, offset int64) error {
	p.mu.Lock()
	if p.err != nil {
		defer p.mu.Unlock()
		return p.err
	}
	if p.synced >= offset {
		p.mu.Unlock()
		return nil
	}
	if err := p.suspended.err; err != nil {
		p.mu.Unlock()
		return err
	}
	wait := syncWait{offset: offset, done: make(chan error, 1)}
	p.syncWaits = append(p.syncWaits, wait)
	p.startCommitterLocked()
	p.mu.Unlock()
	select {
	case err := <-wait.done:
		return err
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// finishSyncWaitsLocked wakes who has what they wait for, or everybody with an error.
func (p *Partition) finishSyncWaitsLocked(err error) {
	kept := p.syncWaits[:0]
	for _, w := range p.syncWaits {
		if err == nil && w.offset > p.synced {
			kept = append(kept, w)
			continue
		}
		w.done <- err
	}
	p.syncWaits = kept
}
