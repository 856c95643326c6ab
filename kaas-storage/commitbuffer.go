package storage

import (
	"errors"
	"hash/crc32"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/internal/volume"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// A group is the consecutive appends of one commit. If the journal makes a group durable, the group
// need not be written to its segment's file at once. It can wait in the segment's write buffer, in
// this process's memory, where reads find it too. This file decides when a group may wait there,
// and when the buffer must be written and synced.

// A write buffer is synced after one to two times bufferAge. Until then the journal is the only
// stored copy of its records.
const bufferAge = 30 * time.Second

// buffersOn reports whether the partitions of a volume use write buffers. On a file server, a
// killed process writes back each unsynced file before its sockets close, and so delays the
// failover. Buffers leave it fewer such files. On a local disk its exit waits for no write-back, so
// there are no buffers.
func (e *Engine) buffersOn(v *volume.Volume) bool { return e.buffers.Limit > 0 && !v.Local }

// buffer copies a journaled group into its segment's write buffer. If it reports false, the caller
// must write the group to the file. Apart from a lack of memory or space, the reason is
// c.needsEvidence: an older leader's manifest may still exist. If this leader's manifest were lost,
// a takeover could notice that only by a record of this epoch in a segment's file.
func (c *committer) buffer(g *commitGroup, file vfs.File) bool {
	p := c.p
	if !p.engine.buffersOn(p.volume) || c.needsEvidence.Load() {
		return false
	}
	budget := &p.engine.buffers
	if !p.volume.MayBuffer(budget.Used() + g.bytes) {
		return false // the volume has too little space reserved to write the buffers out later
	}
	return g.segment.Buffer(budget, file, g.buffers, g.position, g.bytes)
}

// scheduleBufferSyncLocked starts the timer for the sync of the write buffer, unless it is running
// or commits have stopped. A hash of the partition's label spreads the delays, because partitions
// often begin to buffer together, and would then all sync together.
func (c *committer) scheduleBufferSyncLocked() {
	if c.unsynced.bufferTimer != nil || !c.openLocked() {
		return
	}
	spread := time.Duration(crc32.ChecksumIEEE([]byte(c.p.label))) * time.Millisecond % bufferAge
	c.unsynced.bufferTimer = time.AfterFunc(bufferAge+spread, func() {
		c.p.mu.Lock()
		defer c.p.mu.Unlock()
		c.unsynced.bufferExpired = true
		c.syncSoonLocked()
	})
}

// bufferDueLocked reports whether the commit of g must sync the write buffer: its timer has
// expired, it has more bytes than one sync should send, or other partitions need its share of the
// memory.
func (c *committer) bufferDueLocked(g *commitGroup) bool {
	size := g.segment.Buffered()
	return c.unsynced.bufferExpired || size > c.largestSync() || c.p.engine.buffers.Crowded(size, g.bytes)
}

// close lets the files of the unsynced segments be closed, after the last commit. After
// Partition.Abandon it first writes their buffers out: the partition may wait long for its next
// leader, and the journal would be the only copy until then. A fenced or failed leader writes
// nothing more.
func (c *committer) close() {
	abandoned := errors.Is(c.p.Err(), ErrClosed)
	for _, s := range c.unsynced.segments {
		if abandoned {
			_ = s.Flush() // after an error, the next leader finds the records in the journal
		}
		s.Unpin()
	}
}
