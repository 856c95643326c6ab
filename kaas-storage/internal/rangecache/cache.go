// Package rangecache holds values for ranges of offsets within a memory limit.
//
// Memory is reserved before a value is loaded, in order of arrival, and a loaded value is protected
// until it has been consumed. So when more is wanted than fits, loads wait instead of evicting each
// other's results.
package rangecache

import (
	"container/list"
	"sync"
	"time"
)

// Protection is how long a loaded value waits for its reader.
const Protection = 10 * time.Second

// shareTimeout is how long a set keeps its share of read-ahead without asking for it.
const shareTimeout = 2 * time.Second

// Cache is the memory that several sets share. It is safe for concurrent use, as they are.
type Cache struct {
	limit, aheadLimit int64
	resized           func(delta int64)

	mu          sync.Mutex
	used, ahead int64
	waiting     list.List   // for memory, in order of arrival
	protected   list.List   // in order of loading
	evictable   list.List   // least recently used first
	sharing     list.List   // when each set last called Share, oldest first
	timer       *time.Timer // ends the first protection while entries wait
}

// New returns a cache of limit bytes, of which read-ahead may take aheadLimit. An entry above the
// limit is admitted alone. resized is notified of each change, with the cache locked.
func New(limit, aheadLimit int64, resized func(delta int64)) *Cache {
	return &Cache{limit: limit, aheadLimit: aheadLimit, resized: resized}
}

// lock also ends the protections whose time is over.
func (c *Cache) lock() {
	c.mu.Lock()
	for e := first(&c.protected); e != nil && time.Since(e.loadedAt) >= Protection; e = first(&c.protected) {
		e.unprotect()
	}
}

// unlock first gives free memory to the entries that wait.
func (c *Cache) unlock() {
	defer c.mu.Unlock()
	for e := first(&c.waiting); e != nil && c.reserve(e); e = first(&c.waiting) {
		e.moveTo(nil)
	}
	if c.timer != nil {
		c.timer.Stop()
		c.timer = nil
	}
	if e := first(&c.protected); e != nil && c.waiting.Len() > 0 {
		c.timer = time.AfterFunc(Protection-time.Since(e.loadedAt), func() {
			c.lock()
			c.unlock()
		})
	}
}

func first(l *list.List) *Entry {
	if l.Len() == 0 {
		return nil
	}
	return entryOf(l.Front())
}

func entryOf(element *list.Element) *Entry {
	e, _ := element.Value.(*Entry)
	return e
}

// reserve evicts until e fits, and reports whether it does.
func (c *Cache) reserve(e *Entry) bool {
	for next := c.evictable.Front(); e.Size > 0 && c.used > 0 && c.used+e.Size > c.limit; {
		if next == nil {
			return false
		}
		victim := entryOf(next)
		next = next.Next()
		if victim.pins == 0 {
			victim.remove()
		}
	}
	c.used += e.Size
	c.resized(e.Size)
	e.counted = true
	close(e.reserved)
	return true
}
