package storage

import (
	"cmp"
	"errors"
	"path"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/internal/bandwidth"
	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/internal/segment"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// writeGroup writes at the segment's end. No other bytes were ever written to the position: it was
// assigned under the mutex, and after a failed write only the same group may follow. A new file is
// made here, by exclusive creation, not at the roll: a segment without a batch has no file.
func (c *committer) writeGroup(g *commitGroup, kind commitKind) error {
	p := c.p
	if err := c.leaveSegment(g.segment); err != nil {
		return err
	}
	g.newFile = g.newFile || g.segment.Log.Missing()
	file, err := g.segment.Log.Acquire()
	if err != nil {
		g.refused = true
		return g.segment.WrapError("open segment", err)
	}
	pinned := false
	defer func() {
		if !pinned {
			g.segment.Log.Release()
		}
	}()
	c.watch.Begin()
	config := p.config.Load()
	g.segment.Preallocate(p.volume, file, g.position, g.bytes, config.SegmentBytes)
	buffered := kind == journaled && c.buffer(g, file)
	if !buffered {
		if err := g.segment.Flush(); err != nil {
			return err
		}
		if _, err := file.WriteVec(g.buffers, g.position); err != nil {
			g.refused = true
			return g.segment.WrapError("write", err)
		}
	}
	g.segment.Written = g.position + g.bytes
	g.inSegment = true
	// While partitions share the journal, their next small commits do not sync the segment.
	if kind == ownClaim && config.FlushMessages <= 1 {
		g.segment.Extend(p.volume, file, g.bytes, config.SegmentBytes)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if buffered {
		c.scheduleBufferSyncLocked()
	}
	c.unsynced.directory = c.unsynced.directory || g.newFile
	if n := len(c.unsynced.segments); n == 0 || c.unsynced.segments[n-1] != g.segment {
		c.unsynced.segments = append(c.unsynced.segments, g.segment)
		// Only the handle that wrote is notified of a failed write-back, so it stays open until the
		// sync. It also holds the write buffer.
		g.segment.Pinned = true
		pinned = true
	}
	return nil
}

// releaseBuffers tells producers with acks=1 that the group is written.
func (c *committer) releaseBuffers(g *commitGroup) {
	c.cacheWritten(g)
	c.p.mu.Lock()
	defer c.p.mu.Unlock()
	g.forget()
	g.written.reach(nil)
}

// leaveSegment completes the segment that was written last, before a next one has a file, and
// closes it if it is synced: there may be any number of these.
func (c *committer) leaveSegment(next *segment.Segment) error {
	last := c.lastWritten
	c.lastWritten = next
	if last == nil || last == next {
		return nil
	}
	c.watch.Begin()
	if err := last.Flush(); err != nil {
		return err
	}
	if err := last.CutZeros(); err != nil {
		return err
	}
	last.Log.CloseUnused()
	return nil
}

// syncWritten syncs every segment written since the last sync, oldest first, and the directory if a
// segment is new: a walk over the segments after a crash ends at the first gap, so a newer segment
// must not survive an older one.
func (c *committer) syncWritten() error {
	p := c.p
	p.mu.Lock()
	segments := c.unsynced.segments
	directory := c.unsynced.directory
	p.mu.Unlock()
	began := time.Now()
	for _, s := range segments {
		c.watch.Begin()
		if err := s.Sync(); err != nil {
			return err
		}
		s.Unpin()
		p.volume.Bandwidth.Count(bandwidth.Produce, s.Written-s.Synced.Load())
		s.Synced.Store(s.Written)
		if s != c.lastWritten {
			s.Log.CloseUnused() // as in leaveSegment
		}
	}
	if directory {
		c.watch.Begin()
		if err := p.dir.Sync(); err != nil {
			return &StorageError{Op: "sync directory", Path: p.dir.Path(), Err: err}
		}
	}
	took := time.Since(began)
	p.engine.metrics.sync(p.engine.ctx, p.volume, took)
	p.mu.Lock()
	defer p.mu.Unlock()
	c.unsynced.clear()
	if len(segments) > 0 {
		c.needsEvidence.Store(false)
		c.noteSyncLocked(took)
	}
	return nil
}

// storeWhenFull goes on with a commit that has failed with ENOSPC or EDQUOT. A write that was
// refused is repeated, with the same bytes at the same position; a sync never is.
func (c *committer) storeWhenFull(failed *commit, err error) error {
	p := c.p
	g := failed.group
	p.volume.NoteRefusal(err)
	c.confirming.Wait() // the earlier groups are stored, so their producers get no error
	if !c.mayWriteAgain(g) {
		return err
	}
	if p.essential {
		_ = p.volume.ReleaseReserve() // after an error the write fails again
	}
	g.refused = false
	err = c.store(failed)
	if logdir.IsFull(err) && c.mayWriteAgain(g) {
		return cmp.Or(c.syncPublished(), err)
	}
	return err
}

// syncPublished syncs the groups before a refused one, which lets the partition be suspended.
func (c *committer) syncPublished() error {
	flush := &commit{kind: ownClaim}
	if err := c.store(flush); err != nil {
		return err
	}
	if _, err := c.confirm(flush); err != nil {
		return err
	}
	c.p.mu.Lock()
	defer c.p.mu.Unlock()
	if c.openLocked() {
		c.publishLocked(flush)
	}
	return nil
}

// mayWriteAgain reports whether only the write of g has failed. An NFS client also reports the loss
// of earlier unsynced writes that way, and only once.
func (c *committer) mayWriteAgain(g *commitGroup) bool {
	if g == nil || !g.refused {
		return false
	}
	description, known := vfs.Describe(c.p.volume.FS)
	c.p.mu.Lock()
	defer c.p.mu.Unlock()
	earlierWritesAtRisk := known && !description.Mount.Local() && len(c.unsynced.segments) > 0
	return c.openLocked() && !earlierWritesAtRisk
}

// isUnsynced reports whether a read has failed in bytes that were published without a sync.
func (c *committer) isUnsynced(err error) bool {
	at := &CorruptionError{Offset: -1}
	failed := (*StorageError)(nil)
	if !errors.As(err, &at) {
		if !errors.As(err, &failed) || failed.Op != segment.OpReadLog {
			return false
		}
		at.File = path.Base(failed.Path)
	}
	c.p.mu.Lock()
	defer c.p.mu.Unlock()
	for _, s := range c.unsynced.segments {
		if synced := s.Synced.Load(); at.File == s.Log.Name.String() && synced < s.Committed.Load() {
			return at.Offset < 0 || at.Offset >= synced
		}
	}
	return false
}
