package readahead

import (
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/internal/bandwidth"
	"github.com/kaas-rs/kaas/kaas-storage/internal/segment"
)

const (
	// ChunkBytes is the size of one read. Left to itself, the kernel reads 128 KiB at a time, and a
	// pod cannot change that.
	ChunkBytes = bandwidth.LargestRead
	pageBytes  = 4 << 10
	// maxAhead is how many chunks a stream may have beyond its last section.
	maxAhead = 16
)

// chunk is one read into the page cache.
type chunk struct {
	extent
	spent int64 // of the budget, and not released yet
	done  chan struct{}
}

// Load returns when the bytes [from, to) of a segment have been read.
func (s *Streams) Load(of *segment.Segment, from, to int64) {
	for _, c := range s.plan(extent{of, from, min(to, of.Committed.Load())}) {
		<-c.done
	}
}

// plan returns the chunks that hold the section.
func (s *Streams) plan(section extent) (needed []*chunk) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return nil
	}
	t, gained, idle := s.advanceLocked(section, section.to-section.from)
	s.Budget.earn(gained)
	// A section that is asked for again may have hung in its send, because its pages were evicted.
	// Then this load must hang, and not the next send.
	if t.repeated && idle >= pausedAfter {
		s.dropChunksLocked(t)
		t.chunks = nil
		t.advanced = time.Now()
	}
	for len(t.chunks) > 0 && (t.chunks[0].segment != section.segment || t.chunks[0].to <= section.from) {
		s.Budget.release(t.chunks[0].spent, false)
		t.chunks = t.chunks[1:]
	}
	next := extent{segment: section.segment, to: section.from &^ (pageBytes - 1)}
	if len(t.chunks) > 0 {
		next = t.chunks[len(t.chunks)-1].extent
	}
	for next.segment == section.segment && next.to < section.to {
		next = next.following([]*segment.Segment{section.segment})
		next.to = min(next.to, (section.to+pageBytes-1)&^(pageBytes-1))
		t.chunks = append(t.chunks, s.start(bandwidth.Demanded, &chunk{extent: next}))
	}
	for _, c := range t.chunks {
		if c.segment == section.segment && c.from < section.to {
			needed = append(needed, c)
			left := min(c.spent, max(c.to-section.to, 0))
			s.Budget.release(c.spent-left, true)
			c.spent = left
		}
	}
	t.needed = len(needed)
	return needed
}

// ReadAhead starts to read what follows the section that was loaded from a position of the first
// segment.
func (s *Streams) ReadAhead(segments []*segment.Segment, from int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	i := slices.IndexFunc(s.streams, func(t *stream) bool { return t.last.segment == segments[0] && t.last.from == from })
	if i < 0 || s.streams[i].needed == 0 {
		return
	}
	t := s.streams[i]
	next := t.chunks[len(t.chunks)-1].extent
	// The distance grows with the evidence that the consumer goes on.
	for ahead := int64(len(t.chunks) - t.needed); ahead < maxAhead && ahead*ChunkBytes+ChunkBytes/2 <= t.total; ahead++ {
		next = next.following(segments)
		if next.segment == nil || !s.Budget.spend(next.to-next.from) {
			break
		}
		t.chunks = append(t.chunks, s.start(bandwidth.Ahead, &chunk{extent: next, spent: next.to - next.from}))
	}
}

// following returns the chunk after e, which has no segment at the end of the log.
func (e extent) following(segments []*segment.Segment) extent {
	from := e.to
	for i := slices.Index(segments, e.segment); i >= 0 && i < len(segments); i, from = i+1, 0 {
		if size := segments[i].Committed.Load(); from < size {
			return extent{segments[i], from, min(from&^(pageBytes-1)+ChunkBytes, size)}
		}
	}
	return extent{}
}

func (s *Streams) start(priority bandwidth.Priority, c *chunk) *chunk {
	c.done = make(chan struct{})
	err := s.Go(func() {
		defer close(c.done)
		s.Bandwidth.Read(priority, c.to-c.from, func() { c.segment.Log.Prefetch(c.from, c.to-c.from) })
	})
	if err != nil {
		close(c.done)
	}
	return c
}

func (s *Streams) dropChunksLocked(t *stream) {
	for _, c := range t.chunks {
		s.Budget.release(c.spent, false)
	}
}
