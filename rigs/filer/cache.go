package main

import (
	"math"
	"os"
	"sync"
	"syscall"
	"time"

	"github.com/hanwen/go-fuse/v2/fuse"
)

// cache tracks what one mount has written. Pages that it has read are in the kernel's own cache.
type cache struct {
	// stat asks the store, at no cost.
	stat  func(node uint64) (fuse.Attr, bool)
	limit int64 // of held

	mu     sync.Mutex
	files  map[uint64]*file // by node
	writes []write          // whose pages are cached, the oldest first
	held   int64            // their bytes
}

type write struct {
	file       *file
	end, bytes int64
}

type file struct {
	ownFrom int64     // from this position on, the file is cached because this mount has written it
	dirty   int64     // bytes not yet sent
	dirtied time.Time // when the first of them was written
	opens   int
	// passthrough means that the kernel reads and writes the store without asking the filer. All
	// open handles of a file must agree on it.
	passthrough bool
	seen        fuse.Attr // size and time of modification when this mount last opened or changed it
}

const nothingOwn = math.MaxInt64

func (c *cache) file(node uint64) *file {
	if c.files[node] == nil {
		c.files[node] = &file{ownFrom: nothingOwn}
	}
	return c.files[node]
}

func unchanged(a, b fuse.Attr) bool { return a.Size == b.Size && a.ModTime().Equal(b.ModTime()) }

// opened chooses how the kernel treats a new handle. As on NFS, cached pages stay unless another
// mount has changed the file. A file may pass through only if all of it is free to read.
func (c *cache) opened(node uint64, flags uint32, out *fuse.OpenOut) {
	writes := flags&syscall.O_ACCMODE != syscall.O_RDONLY
	if !writes {
		out.OpenFlags |= fuse.FOPEN_NOFLUSH // as on NFS, closing a reader sends nothing
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	f := c.file(node)
	c.catchUp(node, f)
	now, _ := c.stat(node)
	valid := f.dirty > 0 || unchanged(now, f.seen)
	switch f.seen = now; {
	case writes && now.Size == 0:
		f.ownFrom = 0
	case !valid:
		f.ownFrom = nothingOwn
	}
	if f.opens == 0 {
		f.passthrough = out.OpenFlags&fuse.FOPEN_PASSTHROUGH != 0 && f.ownFrom == 0
	}
	f.opens++
	if !f.passthrough {
		out.OpenFlags &^= fuse.FOPEN_PASSTHROUGH
		out.BackingID = 0
		if valid {
			out.OpenFlags |= fuse.FOPEN_KEEP_CACHE
		}
	}
}

func (c *cache) closed(node uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if f := c.files[node]; f != nil {
		f.opens--
		f.passthrough = f.passthrough && f.opens > 0
	}
}

func (c *cache) wrote(node uint64, position, bytes int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.add(c.file(node), position, bytes)
}

// add notes a write, and evicts the oldest ones beyond the limit.
func (c *cache) add(f *file, position, bytes int64) {
	if f.ownFrom == nothingOwn {
		f.ownFrom = position &^ int64(os.Getpagesize()-1)
	}
	if f.dirty == 0 {
		f.dirtied = time.Now()
	}
	f.dirty += bytes
	c.writes, c.held = append(c.writes, write{f, position + bytes, bytes}), c.held+bytes
	for ; c.held > c.limit; c.writes = c.writes[1:] {
		oldest := c.writes[0]
		oldest.file.ownFrom, c.held = max(oldest.file.ownFrom, oldest.end), c.held-oldest.bytes
	}
}

func (c *cache) holds(node uint64, position int64) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return position >= c.file(node).ownFrom
}

// clean returns what a write-back of the file sends, and marks it as sent.
func (c *cache) clean(node uint64) (bytes int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	f := c.file(node)
	c.catchUp(node, f)
	if f.dirty > 0 && !f.passthrough {
		f.seen, _ = c.stat(node)
	}
	bytes, f.dirty = f.dirty, 0
	return bytes
}

// expired returns the files that have been dirty for at least age.
func (c *cache) expired(age time.Duration) (nodes []uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for node, f := range c.files {
		if c.catchUp(node, f); f.dirty > 0 && time.Since(f.dirtied) >= age {
			nodes = append(nodes, node)
		}
	}
	return nodes
}

// setAttr runs a change of a file's size or times, which is no write.
func (c *cache) setAttr(node uint64, change func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	f := c.file(node)
	c.catchUp(node, f)
	change()
	f.seen, _ = c.stat(node)
}

// catchUp infers the writes that passed through: as many bytes as the file has grown, and one for
// an overwrite, whose size is unknown.
func (c *cache) catchUp(node uint64, f *file) {
	if !f.passthrough {
		return
	}
	now, ok := c.stat(node)
	if ok && !unchanged(now, f.seen) {
		c.add(f, int64(f.seen.Size), max(int64(now.Size)-int64(f.seen.Size), 1))
		f.seen = now
	}
}

func (c *cache) forget(node uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if f := c.files[node]; f != nil && f.opens == 0 {
		delete(c.files, node)
	}
}
