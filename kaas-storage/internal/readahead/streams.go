// Package readahead recognizes sequential consumers, and loads records before they ask for them: from
// a file server into the page cache, or from the remote store into its cache.
//
// It holds no records, and no result depends on it: the sender reads the records that were not
// loaded, or that the kernel has evicted.
package readahead

import (
	"math"
	"slices"
	"sync"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/internal/bandwidth"
	"github.com/kaas-rs/kaas/kaas-storage/internal/segment"
)

const (
	// maxStreams is how many consumers of one partition are told apart.
	maxStreams = 16
	// streamIdleAfter is the time without progress after which a consumer counts as gone.
	streamIdleAfter = 30 * time.Second
	// pausedAfter is the same for a consumer that only counts as slow.
	pausedAfter = 2 * time.Second
	// A remote window is windowFactor times a consumer's recent bytes, whose time constant is
	// recentTime. So a fast consumer has the full window after three round trips, and a slow one gets
	// only what it consumes before the cache stops protecting it.
	recentTime      = time.Second
	windowFactor    = 4
	maxRemoteWindow = 64 << 20
)

// Streams recognizes the sequential consumers of one partition by their positions.
type Streams struct {
	Bandwidth *bandwidth.Account
	Budget    *Budget
	// Go starts a goroutine, unless its owner is closed.
	Go func(func()) error

	mu      sync.Mutex
	streams []*stream // the least recently used first
	filling bool      // a goroutine fills the remote windows
	closed  bool
}

// extent is a range of bytes of a log file, or without a segment a range of remote offsets. A file
// is sent unread, so the offset at which its section ends is not known.
type extent struct {
	segment  *segment.Segment
	from, to int64
}

// stream is one sequential consumer.
type stream struct {
	last     extent  // its last section
	repeated bool    // the one before began at the same position
	total    int64   // bytes of all its sections
	recent   float64 // the same, decaying
	advanced time.Time

	chunks []*chunk // of files: consecutive, from that section on
	needed int      // how many of them hold that section
	window int64    // of the remote store: bytes after that section that are still to be requested
}

// advanceLocked moves the stream that a section of size bytes continues, or begins a new one. It
// returns how many of the bytes are new to the stream, and for how long that had not advanced.
func (s *Streams) advanceLocked(section extent, size int64) (t *stream, gained int64, idle time.Duration) {
	t = &stream{}
	gained = size
	if i := slices.IndexFunc(s.streams, func(t *stream) bool { return section.continues(t.last) }); i >= 0 {
		t = s.streams[i]
		s.streams = slices.Delete(s.streams, i, i+1)
		t.repeated = t.last.segment == section.segment && t.last.from == section.from
		if t.last.segment == section.segment { // a share group reads a range many times
			section.to = max(section.to, t.last.to)
			gained = int64(float64(size) * float64(section.to-t.last.to) / float64(max(section.to-section.from, 1)))
		}
	} else if len(s.streams) == maxStreams {
		s.dropChunksLocked(s.streams[0])
		s.streams = slices.Delete(s.streams, 0, 1)
	}
	s.streams = append(s.streams, t)
	t.last = section
	idle = time.Since(t.advanced)
	if gained > 0 {
		t.recent = float64(gained) + t.recent*math.Exp(-idle.Seconds()/recentTime.Seconds())
		t.total += gained
		t.advanced = time.Now()
	}
	return t, gained, idle
}

// continues allows an overlap, because a section may end inside a batch.
func (e extent) continues(last extent) bool {
	if e.segment == last.segment {
		return last.from <= e.from && e.from <= last.to
	}
	return e.segment != nil && last.segment != nil &&
		e.from == 0 && last.to == last.segment.Committed.Load() && last.segment.End.Load() == e.segment.Base
}

// ReadRemote notes a read of size bytes that hold the remote offsets [from, to). For a sequential
// consumer, fill is called with the bytes to load from an offset on. One goroutine makes all these
// calls, so a window that has moved while fill waited is filled once.
func (s *Streams) ReadRemote(from, to, size int64, fill func(offset, window int64)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	t, gained, idle := s.advanceLocked(extent{nil, from, to}, size)
	if gained == 0 || idle >= pausedAfter {
		return
	}
	t.window = int64(min(windowFactor*t.recent, maxRemoteWindow))
	if !s.filling {
		s.filling = s.Go(func() {
			for offset, window := s.takeWindow(); window > 0; offset, window = s.takeWindow() {
				fill(offset, window)
			}
		}) == nil
	}
}

func (s *Streams) takeWindow() (offset, window int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	i := slices.IndexFunc(s.streams, func(t *stream) bool { return t.window > 0 })
	s.filling = i >= 0
	if s.filling {
		offset = s.streams[i].last.to
		window = s.streams[i].window
		s.streams[i].window = 0
	}
	return offset, window
}

// Expire forgets the consumers that have stopped.
func (s *Streams) Expire() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.streams = slices.DeleteFunc(s.streams, func(t *stream) bool {
		gone := s.closed || time.Since(t.advanced) >= streamIdleAfter
		if gone {
			s.dropChunksLocked(t)
		}
		return gone
	})
}

// Empty reports whether no consumer is remembered.
func (s *Streams) Empty() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.streams) == 0
}

// Close forgets all consumers. Later loads do nothing.
func (s *Streams) Close() {
	s.mu.Lock()
	s.closed = true
	s.mu.Unlock()
	s.Expire()
}
