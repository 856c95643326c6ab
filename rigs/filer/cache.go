package main

import (
	"sync"
	"syscall"

	"github.com/hanwen/go-fuse/v2/fuse"
)

// cache tracks what one mount has in its page cache.
type cache struct {
	// stat asks the store, at no cost.
	stat func(node uint64) (fuse.Attr, bool)

	mu    sync.Mutex
	files map[uint64]*file // by node
}

type file struct {
	own   bool  // this mount has written it, so its pages are cached
	dirty int64 // bytes not yet sent
	opens int
	// passthrough means that the kernel reads and writes the store without asking the filer. All
	// open handles of a file must agree on it.
	passthrough bool
	sent        fuse.Attr // with passthrough: size and time of modification when last sent
}

func (c *cache) file(node uint64) *file {
	if c.files[node] == nil {
		c.files[node] = &file{}
	}
	return c.files[node]
}

// opened chooses how the kernel treats a new handle. Files that this mount writes may pass
// through, because their reads and writes are free. Reads of other files must be seen.
func (c *cache) opened(node uint64, flags uint32, out *fuse.OpenOut) {
	writes := flags&syscall.O_ACCMODE != syscall.O_RDONLY
	if !writes {
		out.OpenFlags |= fuse.FOPEN_NOFLUSH // as on NFS, closing a reader sends nothing
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	f := c.file(node)
	if f.opens == 0 {
		f.passthrough = out.OpenFlags&fuse.FOPEN_PASSTHROUGH != 0 && (writes || f.own)
		if f.passthrough {
			f.sent, _ = c.stat(node)
		}
	}
	f.opens++
	if !f.passthrough {
		out.OpenFlags &^= fuse.FOPEN_PASSTHROUGH
		out.BackingID = 0
	}
}

func (c *cache) closed(node uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if f := c.files[node]; f != nil {
		f.opens--
	}
}

func (c *cache) wrote(node uint64, bytes int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	f := c.file(node)
	f.own, f.dirty = true, f.dirty+bytes
}

func (c *cache) holds(node uint64) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.file(node).own
}

// clean returns what a write-back of the file sends, and marks it as sent.
func (c *cache) clean(node uint64) (bytes int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	f := c.file(node)
	c.catchUp(node, f)
	bytes, f.dirty = f.dirty, 0
	return bytes
}

// setAttr runs a change of a file's size or times, which is no write.
func (c *cache) setAttr(node uint64, change func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	f := c.file(node)
	c.catchUp(node, f)
	change()
	if f.passthrough {
		f.sent, _ = c.stat(node)
	}
}

// catchUp infers the writes that passed through: as many bytes as the file has grown, and one for
// an overwrite, whose size is unknown.
func (c *cache) catchUp(node uint64, f *file) {
	if !f.passthrough {
		return
	}
	now, ok := c.stat(node)
	if ok && (now.Size != f.sent.Size || !now.ModTime().Equal(f.sent.ModTime())) {
		f.own, f.dirty, f.sent = true, f.dirty+max(int64(now.Size)-int64(f.sent.Size), 1), now
	}
}

func (c *cache) forget(node uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if f := c.files[node]; f != nil && f.opens == 0 {
		delete(c.files, node)
	}
}
