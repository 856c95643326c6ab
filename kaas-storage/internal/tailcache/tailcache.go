// Package tailcache keeps copies of the batches that were last written to log files, so that
// consumers at the end of a log need not read the file.
//
// A copy is never changed or reused, and belongs to one File, which stands for one log file of one
// leadership. Nothing is therefore invalidated: the copies of a file that is gone can no longer be
// found, and are evicted in their turn. The cache does not know what is committed. Callers bound
// their reads as they do in the file.
package tailcache

import (
	"slices"
	"sort"
	"sync"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
)

// overhead is the memory of a chunk without its data, and of its place in File.chunks.
const overhead = 96

// Cache bounds the memory of all its files, and evicts the oldest write first. It is safe for
// concurrent use, as its files are.
type Cache struct {
	limit int64

	mu             sync.RWMutex
	size           int64
	oldest, newest *chunk
}

// File is the cached part of one log file.
type File struct {
	cache  *Cache
	chunks []*chunk // ascending, with gaps where a write was not copied
}

// chunk is the whole batches of one write.
type chunk struct {
	data     []byte
	position int64 // in the log file
	runStart int64 // position from which the writes up to this one were copied without a gap
	end      int64 // offset after the last batch
	file     *File
	next     *chunk // in the order of eviction
}

// New returns a cache of at most limit bytes.
func New(limit int64) *Cache { return &Cache{limit: limit} }

// NewFile returns a file without any batch.
func (c *Cache) NewFile() *File { return &File{cache: c} }

// Add copies batches that were written at position, which is after all earlier writes of the file.
// It returns by how many bytes the cache has grown.
func (f *File) Add(position int64, batches [][]byte) (grown int64) {
	end := batch.Batch(batches[len(batches)-1]).LastOffset() + 1
	added := &chunk{data: slices.Concat(batches...), position: position, runStart: position, end: end, file: f}
	c := f.cache
	c.mu.Lock()
	defer c.mu.Unlock()
	if n := len(f.chunks); n > 0 && f.chunks[n-1].until() == position {
		added.runStart = f.chunks[n-1].runStart
	}
	f.chunks = append(f.chunks, added)
	if c.oldest == nil {
		c.oldest = added
	} else {
		c.newest.next = added
	}
	before := c.size
	c.newest, c.size = added, c.size+added.cost()
	for c.size > c.limit {
		c.evictLocked()
	}
	return c.size - before
}

func (c *Cache) evictLocked() {
	evicted, f := c.oldest, c.oldest.file
	c.oldest, c.size = evicted.next, c.size-evicted.cost()
	f.chunks[0] = nil
	f.chunks = f.chunks[1:]
	if len(f.chunks) == 0 {
		f.chunks = nil
	}
	if c.oldest == nil {
		c.newest = nil
	}
}

func (k *chunk) cost() int64  { return int64(cap(k.data)) + overhead }
func (k *chunk) until() int64 { return k.position + int64(len(k.data)) }

// Find returns the position and size of the batch that holds offset.
func (f *File) Find(offset int64) (position, size int64, found bool) {
	f.cache.mu.RLock()
	defer f.cache.mu.RUnlock()
	i := sort.Search(len(f.chunks), func(i int) bool { return f.chunks[i].end > offset })
	if i == len(f.chunks) {
		return 0, 0, false
	}
	position = f.chunks[i].position
	for data := f.chunks[i].data; ; {
		b, rest, err := batch.Next(data)
		switch {
		case err != nil || b.BaseOffset() > offset:
			return 0, 0, false
		case b.LastOffset() >= offset:
			return position, int64(len(b)), true
		}
		position, data = position+int64(len(b)), rest
	}
}

// Contains reports whether all of size bytes from position on are cached, and returns an offset
// that none of their batches reaches.
func (f *File) Contains(position, size int64) (end int64, complete bool) {
	f.cache.mu.RLock()
	defer f.cache.mu.RUnlock()
	chunks := f.spanLocked(position, size)
	if len(chunks) == 0 {
		return 0, false
	}
	return chunks[len(chunks)-1].end, true
}

// Copy fills p with the bytes from position on, if all of them are cached.
func (f *File) Copy(p []byte, position int64) (copied bool) {
	f.cache.mu.RLock()
	defer f.cache.mu.RUnlock()
	chunks := f.spanLocked(position, int64(len(p)))
	for _, k := range chunks {
		p = p[copy(p, k.data[max(position-k.position, 0):]):]
	}
	return len(chunks) > 0
}

// spanLocked returns the chunks of a range of bytes, or none unless they hold all of it.
func (f *File) spanLocked(position, size int64) []*chunk {
	first := sort.Search(len(f.chunks), func(i int) bool { return f.chunks[i].until() > position })
	last := sort.Search(len(f.chunks), func(i int) bool { return f.chunks[i].until() >= position+size })
	if size <= 0 || last == len(f.chunks) || f.chunks[first].position > position || f.chunks[last].runStart > position {
		return nil
	}
	return f.chunks[first : last+1]
}
