package rangecache

import (
	"cmp"
	"container/list"
	"slices"
	"time"
)

// Set is the entries of one log. Where ranges overlap, the one that begins later hides the other.
// Fill a set either with Add, or with Load and LoadAhead.
type Set struct {
	cache   *Cache
	entries []*Entry // ascending by First
	closed  bool
	sharing *list.Element // in Cache.sharing
}

// NewSet returns an empty set.
func (c *Cache) NewSet() *Set { return &Set{cache: c} }

func (s *Set) search(first int64) (int, bool) {
	return slices.BinarySearchFunc(s.entries, first, func(e *Entry, first int64) int { return cmp.Compare(e.First, first) })
}

func (s *Set) find(offset int64) *Entry {
	if i, _ := s.search(offset + 1); i > 0 && s.entries[i-1].End > offset {
		return s.entries[i-1]
	}
	return nil
}

func (s *Set) insert(at int, r Range) *Entry {
	e := &Entry{Range: r, set: s, reserved: make(chan struct{}), loaded: make(chan struct{})}
	s.entries = slices.Insert(s.entries, at, e)
	return e
}

// Pin returns the loaded entry that holds offset, or nil.
func (s *Set) Pin(offset int64) *Entry {
	s.cache.mu.Lock()
	defer s.cache.mu.Unlock()
	e := s.find(offset)
	if e == nil || e.loadedAt.IsZero() {
		return nil
	}
	e.pins++
	return e
}

// Get returns the value for offset without pinning it, or nil.
func (s *Set) Get(offset int64) any {
	e := s.Pin(offset)
	if e == nil {
		return nil
	}
	e.Release(false)
	return e.Value
}

// Add stores a value without protection, if it fits.
func (s *Set) Add(r Range, value any) {
	c := s.cache
	c.lock()
	defer c.unlock()
	i, found := s.search(r.First)
	if found {
		s.entries[i].remove()
	}
	e := s.insert(i, r)
	e.Value, e.loadedAt = value, time.Now()
	if !s.closed && r.Size <= c.limit && c.reserve(e) {
		e.unprotect()
	} else {
		e.remove()
	}
}

// Load returns the entry of a range, pinned. The caller that has created it calls AwaitMemory,
// loads the value, and calls Finish in any case.
func (s *Set) Load(r Range) (e *Entry, created bool) {
	c := s.cache
	c.lock()
	defer c.unlock()
	s.removeHiding(r)
	i, found := s.search(r.First)
	if found {
		e = s.entries[i]
	} else if e = s.insert(i, r); r.Size > 0 || !c.reserve(e) {
		e.moveTo(&c.waiting)
	}
	e.pins++
	return e, !found
}

// removeHiding drops the loaded entries that would hide the end of r, so that every read of it would
// miss. They are from offsets that have since been uploaded again, with other boundaries.
func (s *Set) removeHiding(r Range) {
	from, _ := s.search(r.First)
	to, _ := s.search(r.End)
	for _, e := range slices.Backward(s.entries[from:to]) {
		if e.End < r.End && !e.loadedAt.IsZero() {
			e.remove()
		}
	}
}

// LoadAhead creates an entry with reserved memory and without a pin, for which the caller calls
// Finish. It returns nil if the entry exists, or if read-ahead gets no memory now.
func (s *Set) LoadAhead(r Range) *Entry {
	c := s.cache
	c.lock()
	defer c.unlock()
	i, found := s.search(r.First)
	if found || c.waiting.Len() > 0 || c.ahead+r.Size > c.aheadLimit {
		return nil
	}
	e := s.insert(i, r)
	if !c.reserve(e) {
		e.remove()
		return nil
	}
	c.ahead += r.Size
	e.ahead = true
	return e
}

// Missing returns the first offset from offset on that is neither loaded nor being loaded, and how
// many bytes read-ahead may load there to fill a window that begins at offset.
func (s *Set) Missing(offset, window int64) (next, bytes int64) {
	c := s.cache
	c.lock()
	defer c.unlock()
	if c.waiting.Len() > 0 {
		return offset, 0
	}
	for e := s.find(offset); e != nil && window > 0; e = s.find(offset) {
		offset, window = e.End, window-e.Size
	}
	return offset, min(window, c.aheadLimit-c.ahead)
}

// Share returns the largest window that the set may use now. The sets that ask get equal shares, or
// the first reader would take back each byte that it frees, and later ones would get none.
func (s *Set) Share() int64 {
	s.cache.mu.Lock()
	defer s.cache.mu.Unlock()
	sharing := &s.cache.sharing
	if s.sharing != nil {
		sharing.Remove(s.sharing) // does nothing if it has timed out
	}
	for sharing.Len() > 0 {
		if asked, _ := sharing.Front().Value.(time.Time); time.Since(asked) < shareTimeout {
			break
		}
		sharing.Remove(sharing.Front())
	}
	s.sharing = sharing.PushBack(time.Now())
	return s.cache.aheadLimit / int64(sharing.Len())
}

// Close frees each entry, as soon as it is neither pinned nor being loaded.
func (s *Set) Close() {
	s.cache.lock()
	defer s.cache.unlock()
	s.closed = true
	for _, e := range slices.Backward(s.entries) {
		if !e.loadedAt.IsZero() {
			e.remove()
		}
	}
}

// Forget removes what Add has stored for offset.
func (s *Set) Forget(offset int64) {
	s.cache.lock()
	defer s.cache.unlock()
	for e := s.find(offset); e != nil; e = s.find(offset) {
		e.remove()
	}
}
