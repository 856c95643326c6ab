package storage

import (
	"github.com/kaas-rs/kaas/kaas-storage/internal/segment"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const (
	// maxCached is the size in bytes of the largest write that is copied to the tail cache, and of
	// the largest section that is served from it. Larger ones are cheaper with sendfile.
	maxCached = 256 << 10
	// cachedAfterRead is how many bytes of a partition are copied after a read has reached its end.
	// A partition without a consumer at the tail then costs no copy.
	cachedAfterRead = 4 * maxCached
)

// cacheWritten copies a group that has been written, before its buffers are reused. Only the
// committer calls it. The group may never be committed: Segment.Committed hides it, as in the file.
func (c *committer) cacheWritten(g *commitGroup) {
	e := c.p.engine
	s := g.segment
	if e.tailCache == nil || c.p.toCache.Add(-g.bytes) < 0 || g.bytes > maxCached {
		return
	}
	if s.Cached.Load() == nil {
		s.Cached.Store(e.tailCache.NewFile())
	}
	e.metrics.cacheSize.Add(e.ctx, s.Cached.Load().Add(g.position, g.buffers))
}

// noteRead counts a successful read, whose section is nil if it has found no record.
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
	case section.cached():
		e.metrics.cacheReads.Add(e.ctx, 1, cacheHit...)
	default:
		e.metrics.cacheReads.Add(e.ctx, 1, cacheMiss...)
	}
}

// readCached is readSegment without a file call, or nil if the cache lacks any of the section.
//
// The section holds the open file like any other. Removal and compaction therefore wait for it, a
// deposed leader that has closed the file serves nothing, and an eviction before the section is sent
// only costs a read. No checksum is verified: these are the bytes that Append was given.
func readCached(s *segment.Segment, file vfs.File, offset, limit int64, o ReadOptions) *Section {
	r, found := findCached(s, offset, limit, o)
	if !found {
		return nil
	}
	return &Section{segment: s, file: file, offset: r.position, size: r.size, first: r.first, more: r.more, cachedEnd: r.end}
}

// cachedRange describes a section that the tail cache holds.
type cachedRange struct {
	position, size, first, end int64
	more                       bool
}

func findCached(s *segment.Segment, offset, limit int64, o ReadOptions) (cachedRange, bool) {
	cached := s.Cached.Load()
	if cached == nil {
		return cachedRange{}, false
	}
	position, first, found := cached.Find(offset)
	until := s.Committed.Load()
	if found && o.Committed && s.Reaching.Load() > limit {
		var unstable int64
		unstable, _, found = cached.Find(limit)
		until = min(until, unstable)
	}
	size := o.cut(until-position, first)
	if !found || size > maxCached {
		return cachedRange{}, false
	}
	end, complete := cached.Contains(position, size)
	return cachedRange{position: position, size: size, first: first, end: end, more: size < until-position}, complete
}
