package main

import (
	"sync"

	"github.com/hanwen/go-fuse/v2/fuse"
)

// listingPage is the size of a READDIR reply. It holds about 500 names of segment files.
const listingPage = 32 << 10

// listings counts the bytes that each open directory has listed.
type listings struct {
	mu    sync.Mutex
	bytes map[uint64]int64 // by handle
}

// laterPages returns how many pages after the first a request has begun.
func (l *listings) laterPages(in *fuse.ReadIn) int64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	before := l.bytes[in.Fh]
	if l.bytes[in.Fh] += int64(in.Size); in.Offset == 0 {
		l.bytes[in.Fh] = int64(in.Size)
		return 0
	}
	return (l.bytes[in.Fh]-1)/listingPage - (before-1)/listingPage
}

// OpenDir asks for the directory's attributes, as close-to-open consistency demands.
func (c *client) OpenDir(x cancel, in *fuse.OpenIn, out *fuse.OpenOut) fuse.Status {
	c.ask("getattr")
	return c.RawFileSystem.OpenDir(x, in, out)
}

// ReadDir charges the pages one after the other, because each needs the cookie of the last.
func (c *client) ReadDir(x cancel, in *fuse.ReadIn, out *fuse.DirEntryList) fuse.Status {
	if in.Offset == 0 {
		c.ask("readdir")
	}
	status := c.RawFileSystem.ReadDir(x, in, out)
	if out.Offset != in.Offset {
		for range c.listings.laterPages(in) {
			c.ask("readdir")
		}
	}
	return status
}

func (c *client) ReleaseDir(in *fuse.ReleaseIn) {
	c.listings.mu.Lock()
	delete(c.listings.bytes, in.Fh)
	c.listings.mu.Unlock()
	c.RawFileSystem.ReleaseDir(in)
}
