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

// This file has the calls that a commit makes on the segment files; committer describes the whole
// commit. A group is the consecutive appends of one commit, and is published when readers may see
// it. The commitKind says how it becomes durable: ownClaim and journalClaim sync the segment,
// journaled leaves that to the journal, and withoutSync publishes it unsynced.
//
// writeGroup and syncWritten are the normal path, and committer.unsynced remembers what the first
// has left for the second. storeWhenFull handles a full volume, and isUnsynced serves the handling
// of failed reads.

// writeGroup writes a group at the end of its segment, or into the segment's write buffer. It does
// not sync. No other bytes were ever written to the group's position, because the position was
// assigned under Partition.mu, and only the same group may follow a failed write.
//
// The first write creates the segment's file, exclusively. A roll does not, so a segment without a
// batch has no file.
func (c *committer) writeGroup(g *commitGroup, kind commitKind) error {
	p := c.p
	if err := c.leaveSegment(g.segment); err != nil {
		return err
	}
	// A repeated write finds the file that its first attempt has made, but the name still needs a
	// sync.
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
		// Earlier groups may still be in the write buffer. They go first, or the file would have a
		// hole.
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
	// Extend writes zeros after the group. The next small commits overwrite them without changing
	// the file's length, which makes their syncs cheaper. That pays only if each commit syncs the
	// segment, as is likely with ownClaim and FlushMessages 1. The other kinds of commit use the
	// journal or skip the sync.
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

// releaseBuffers gives the memory of a written group's batches back to the callers of Append, and
// wakes those in Ticket.WaitWritten. The tail cache takes its copy first.
func (c *committer) releaseBuffers(g *commitGroup) {
	c.cacheWritten(g)
	c.p.mu.Lock()
	defer c.p.mu.Unlock()
	g.forget()
	g.written.reach(nil)
}

// leaveSegment completes the previous segment when the writer moves on to next. It writes out the
// write buffer and cuts off the zeros of Segment.Extend. That must happen before next has a file,
// because a later leader counts all bytes of every segment but the last. It also closes the
// previous file unless that is in use, so that open files do not pile up.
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

// syncWritten syncs every segment that was written since the last sync, and then the directory if a
// segment is new. The oldest segment goes first, because recovery after a crash stops at the first
// gap, so a newer segment must not survive an older one.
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

// storeWhenFull handles a commit that has failed with ENOSPC or EDQUOT. If mayWriteAgain allows it,
// the write is repeated once, with the same bytes at the same position. An essential partition
// (TakeOptions.Essential) first frees the volume's reserve. A failed sync is never repeated,
// because the second one could report success for lost bytes.
//
// The result is nil if the second attempt has stored the commit. After an error the leadership
// ends, unless Partition.suspend can keep it for reads.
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

// syncPublished syncs the groups that were published before a refused write, with a commit that has
// no group. Partition.suspend keeps the leadership only if every published record is synced.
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

// mayWriteAgain reports whether the failed write of g may be repeated. g.refused tells a failed
// open or write of g from other failures, such as that of a sync.
//
// The error must also concern g alone, or a successful repetition would hide lost records. On a
// file server that is certain only if all earlier writes are synced: an NFS client reports the loss
// of an earlier write as the error of a later one, and only once. A file system without a
// description, such as one in memory, counts as local.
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

// isUnsynced reports whether a read has failed in bytes that were published without a sync of their
// segment. If the error has no position, it is enough that its file has such bytes. A crash of the
// file server can lose those, so Partition.failedRead ends the leadership instead of recording
// damage.
func (c *committer) isUnsynced(err error) bool {
	file, position, found := locateReadError(err)
	if !found {
		return false
	}
	c.p.mu.Lock()
	defer c.p.mu.Unlock()
	for _, s := range c.unsynced.segments {
		syncedBytes := s.Synced.Load()
		if file == s.Log.Name.String() && syncedBytes < s.Committed.Load() {
			return position < 0 || position >= syncedBytes
		}
	}
	return false
}

// locateReadError returns the name of the file and the byte position at which a read has failed.
// The position is negative if it is unknown. found is true for damage, and for a failed read of a
// log file.
func locateReadError(err error) (file string, position int64, found bool) {
	if damage, ok := errors.AsType[*CorruptionError](err); ok {
		return damage.File, damage.Offset, true // this Offset is a byte position
	}
	if failed, ok := errors.AsType[*StorageError](err); ok && failed.Op == segment.OpReadLog {
		return path.Base(failed.Path), -1, true
	}
	return "", -1, false
}
