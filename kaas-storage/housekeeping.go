package storage

import (
	"cmp"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/internal/segment"
)

const (
	// shortTail is how many bytes after the recovery point may wait for Options.CheckpointAfter. A
	// takeover copies that much with one read and one write.
	shortTail = 1 << 20
	// lateCheckpoints is how many of those checkpoints begin in a second: partitions often fall
	// idle together.
	lateCheckpoints = 8
)

// tendPartitions is called once a second. It makes no file call itself.
func (e *Engine) tendPartitions(partitions recency, retain bool) {
	open, checkpoints := e.options.MaxOpenPartitions, lateCheckpoints
	if open > 0 && len(partitions) > open || e.options.CheckpointEarly {
		partitions.sort()
	}
	// The longest idle first: it is the least likely to get a new tail at once.
	for i, p := range slices.Backward(partitions) {
		if p.checkpointer.startIfIdle(checkpoints > 0) {
			checkpoints--
		}
		p.loader.tick()
		p.housekeep(i < open, retain)
	}
}

// startIfIdle reports whether it has begun the checkpoint of a short tail, which needs mayBeLate.
func (c *checkpointer) startIfIdle(mayBeLate bool) (late bool) {
	c.p.mu.Lock()
	defer c.p.mu.Unlock()
	o, idleFor := &c.p.engine.options, time.Since(c.dirty.last)
	if c.dirty.bytes == 0 && !c.stored.outdated || idleFor < o.IdleAfter || !c.mayStartLocked() {
		return false
	}
	costly := c.outweighsTailLocked()
	late = (c.dirty.bytes < shortTail || costly) && o.CheckpointAfter > o.IdleAfter
	if late && !(mayBeLate && (idleFor >= o.CheckpointAfter || o.CheckpointEarly && !costly && c.p.volume.TakeEarlyCheckpoint())) {
		return false
	}
	c.startLocked()
	return late
}

// housekeep closes files that are not in use, and begins a retention pass if asked to. With
// keepOpen, the files of the active segment stay open while the partition is idle.
func (p *Partition) housekeep(keepOpen, retain bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.err != nil || p.handover {
		return
	}
	idle := time.Since(p.checkpointer.dirty.last) >= p.engine.options.IdleAfter
	settled := idle && p.committer.idleLocked() && len(p.committer.unsynced.segments) == 0
	if idle && !keepOpen && len(p.committer.unsynced.segments) > 0 {
		p.committer.syncSoonLocked() // the file can be closed only after its sync
	}
	quiet := *p.segments.Load()
	if (keepOpen || !settled) && len(quiet) > 0 && quiet[len(quiet)-1] == p.active {
		quiet = quiet[:len(quiet)-1]
	}
	if directory := settled && p.dir.Opened.Load(); !p.tidying && (directory || anyOpen(quiet)) {
		p.tidying = true
		p.work.Go(func() { p.closeIdle(quiet, directory) })
	}
	p.checkpointer.checkActiveIfDueLocked(idle)
	p.tier.startIfDueLocked()
	if retain {
		p.remover.startRetentionLocked()
	}
}

func anyOpen(segments []*segment.Segment) bool {
	for _, s := range segments {
		for _, file := range s.Files() {
			if file.Opened.Load() {
				return true
			}
		}
	}
	return false
}

// closeIdle closes the handles that were not used since the last time. Closing may wait for the
// file server, so no lock of the partition is held.
func (p *Partition) closeIdle(segments []*segment.Segment, directory bool) {
	for _, s := range segments {
		for _, file := range s.Files() {
			file.CloseIdle()
		}
	}
	if directory {
		p.dir.CloseIdle()
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.tidying = false
}

// checkActiveIfDueLocked starts a checkpoint if the segment that takes appends has been removed.
func (c *checkpointer) checkActiveIfDueLocked(idle bool) {
	// An idle partition leaves this to its checkpoint, unless a large manifest postpones that.
	if idle && !c.outweighsTailLocked() || c.dirty.verified.IsZero() {
		c.dirty.verified = time.Now()
	}
	if time.Since(c.dirty.verified) < removalCheckInterval || c.p.active == nil {
		return
	}
	c.dirty.verified = time.Now()
	log := &c.p.active.Log
	c.p.work.Go(func() {
		if c.p.enterVolume() != nil {
			return
		}
		defer c.p.volume.Leave()
		if log.IsRemoved() {
			c.p.mu.Lock()
			defer c.p.mu.Unlock()
			c.startLocked()
		}
	})
}

// recency is partitions that can be ordered by their last append.
type recency []recentPartition

type recentPartition struct {
	*Partition

	appended time.Time
}

func newRecency(partitions []*Partition) recency {
	r := make(recency, len(partitions))
	for i, p := range partitions {
		r[i].Partition = p
	}
	return r
}

// sort puts the most recently appended to first. It takes linear time if the order has not changed.
func (r recency) sort() {
	for i, p := range r {
		p.mu.Lock()
		r[i].appended = p.checkpointer.dirty.last
		p.mu.Unlock()
	}
	slices.SortFunc(r, func(a, b recentPartition) int {
		if order := b.appended.Compare(a.appended); order != 0 {
			return order
		}
		return cmp.Compare(a.label, b.label)
	})
}
