package storage

import (
	"github.com/kaas-rs/kaas/kaas-storage/internal/segment"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// The tail cache keeps the latest writes of the engine's partitions in memory, so that a consumer
// at the end of a log needs no file call. Here "tail" means only that end, and has nothing to do
// with the recovery point. The committer fills the cache, and reads look there first. A Section is
// the result of a read: a range of bytes in a segment's file.

const (
	// maxCached is the size in bytes of the largest write that is copied to the tail cache, and of
	// the largest section that is served from it. Larger ones are cheaper with sendfile.
	maxCached = 256 << 10
	// cachedAfterRead is a partition's allowance: how many bytes of its writes are copied after a
	// read has reached its end. Partition.toCache is what is left of it. A partition without a
	// consumer at its end thus costs no copy.
	cachedAfterRead = 4 * maxCached
)

// cacheWritten copies a written group to the tail cache, before its buffers are reused. Only the
// committer calls it. If the commit then fails, no read sees the copy: reads stop at
// Segment.Committed, in the cache as in the file.
func (c *committer) cacheWritten(g *commitGroup) {
	e := c.p.engine
	s := g.segment
	if e.tailCache == nil {
		return
	}
	// A group that is too large to be cached uses up the allowance of cachedAfterRead too.
	allowance := c.p.toCache.Add(-g.bytes)
	if allowance < 0 || g.bytes > maxCached {
		return
	}
	if s.Cached.Load() == nil {
		s.Cached.Store(e.tailCache.NewFile())
	}
	e.metrics.cacheSize.Add(e.ctx, s.Cached.Load().Add(g.position, g.buffers))
}

// noteRead counts a successful read, whose section is nil if it has found no record. A read that
// has reached the partition's end renews the allowance of cachedAfterRead.
func (p *Partition) noteRead(section *Section) {
	e := p.engine
	if e.tailCache == nil {
		return
	}
	if section == nil || !section.more {
		p.toCache.Store(cachedAfterRead)
	}
	switch {
	case section == nil:
	case section.cached:
		e.metrics.cacheReads.Add(e.ctx, 1, cacheHit...)
	default:
		e.metrics.cacheReads.Add(e.ctx, 1, cacheMiss...)
	}
}

// readCached is readSegment without a file call. It returns nil if the cache lacks any of the
// section.
//
// The section keeps the file open like any other section, which has three effects. Removal and
// compaction wait for it. A fenced leader that has closed the file serves nothing. And if the cache
// evicts the bytes before they are sent, they are read from the file.
//
// No checksum is verified, because these are the bytes that Append was given.
func readCached(s *segment.Segment, file vfs.File, offset, limit int64, o ReadOptions) *Section {
	r, found := findCached(s, offset, limit, o)
	if !found {
		return nil
	}
	return &Section{segment: s, file: file, offset: r.position, size: r.size, first: r.firstBatchSize, more: r.more, end: r.endOffset, cached: true}
}

// cachedRange describes a section that is in the tail cache.
type cachedRange struct {
	position       int64 // of its first byte in the log file
	size           int64 // in bytes
	firstBatchSize int64 // in bytes
	endOffset      int64 // an offset above all of its batches
	more           bool  // readable bytes follow it in the segment
}

// findCached returns the section for a read at offset, and reports whether all of it is cached.
// limit is the offset at which the read must stop; see ReadOptions.limit.
func findCached(s *segment.Segment, offset, limit int64, o ReadOptions) (cachedRange, bool) {
	cached := s.Cached.Load()
	if cached == nil {
		return cachedRange{}, false
	}
	position, firstBatchSize, found := cached.Find(offset)
	if !found {
		return cachedRange{}, false
	}
	endPosition := s.Committed.Load()
	// A read_committed read stops at the last stable offset. Reaching is an offset above all
	// committed batches, so if it exceeds limit, the readable bytes end where the batch at limit
	// begins. Segment.Readable applies the same rule to the file.
	if o.Committed && s.Reaching.Load() > limit {
		limitPosition, _, found := cached.Find(limit)
		if !found {
			return cachedRange{}, false
		}
		endPosition = min(endPosition, limitPosition)
	}
	readable := endPosition - position
	size := o.cut(readable, firstBatchSize) // applies ReadOptions.MaxBytes
	if size > maxCached {
		return cachedRange{}, false
	}
	endOffset, complete := cached.Contains(position, size)
	return cachedRange{position: position, size: size, firstBatchSize: firstBatchSize, endOffset: endOffset, more: size < readable}, complete
}
