package rangecache

import (
	"container/list"
	"context"
	"slices"
	"time"
)

// Range is the offsets from First to below End, and the bytes that their value takes.
type Range struct{ First, End, Size int64 }

// Entry is a value, or its load. It is never evicted while it is pinned.
type Entry struct {
	Range

	Value any // once it is loaded

	set              *Set
	reserved, loaded chan struct{}
	err              error

	// Guarded by Cache.mu.
	list                    *list.List
	element                 *list.Element
	loadedAt                time.Time
	pins                    int
	counted, ahead, removed bool
}

// AwaitMemory returns when the load may begin.
func (e *Entry) AwaitMemory(ctx context.Context) error {
	select {
	case <-e.reserved:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// AwaitValue returns the error of the load, or that of ctx.
func (e *Entry) AwaitValue(ctx context.Context) error {
	select {
	case <-e.loaded:
		return e.err
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// Finish ends the load. After an error the entry leaves its set.
func (e *Entry) Finish(value any, err error) {
	c := e.set.cache
	c.lock()
	defer c.unlock()
	e.Value, e.err, e.loadedAt = value, err, time.Now()
	close(e.loaded)
	if err != nil || e.set.closed {
		e.remove()
	} else {
		e.moveTo(&c.protected)
	}
}

// Release ends one pin. consumed also ends the protection.
func (e *Entry) Release(consumed bool) {
	c := e.set.cache
	c.lock()
	defer c.unlock()
	e.pins--
	switch {
	case e.removed:
		e.free()
	case e.list == &c.evictable, e.list == &c.protected && consumed:
		e.unprotect()
	}
}

// MarkRead stops counting the entry as read-ahead, because its reader has it.
func (e *Entry) MarkRead() {
	e.set.cache.mu.Lock()
	defer e.set.cache.mu.Unlock()
	e.leaveReadAhead()
}

func (e *Entry) moveTo(l *list.List) {
	if e.list != nil {
		e.list.Remove(e.element)
	}
	e.list = l
	if l != nil {
		e.element = l.PushBack(e)
	}
}

func (e *Entry) unprotect() {
	e.leaveReadAhead()
	e.moveTo(&e.set.cache.evictable)
}

func (e *Entry) leaveReadAhead() {
	if e.ahead {
		e.set.cache.ahead -= e.Size
		e.ahead = false
	}
}

func (e *Entry) remove() {
	i, _ := e.set.search(e.First)
	e.set.entries, e.removed = slices.Delete(e.set.entries, i, i+1), true
	e.leaveReadAhead()
	e.moveTo(nil)
	e.free()
}

func (e *Entry) free() {
	if c := e.set.cache; e.counted && e.pins == 0 {
		c.used -= e.Size
		c.resized(-e.Size)
		e.counted = false
	}
}
