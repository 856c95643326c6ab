package fileserver

import (
	"fmt"
	"io"
	"slices"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// staleFile is what a client goes on believing of a file that another client has appended to.
// Neither an open nor time corrects it.
type staleFile struct {
	size  int64 // -1 if the client keeps none
	zeros int64 // where the zeros of a stale page begin, or -1
}

// beforeAppend lets another program on each other client read a file just before it grows.
func (s *Server) beforeAppend(writer *Client, n *inode) {
	for _, c := range s.clients {
		if _, known := c.stale[n]; known || c == writer {
			continue
		}
		kept := staleFile{size: -1, zeros: -1}
		if decide(s.policy.OldSize) {
			kept.size = n.data.size
		}
		if n.data.size%block > 0 && decide(s.policy.OldPage) {
			kept.zeros = n.data.size
		}
		if kept.size >= 0 || kept.zeros >= 0 {
			c.stale[n] = kept
		}
	}
}

// cachedView returns what the client's cache makes of a file's content.
func (c *Client) cachedView(n *inode, data content) content {
	kept, known := c.stale[n]
	if known && kept.size >= 0 {
		data = content{}.written(data.head(kept.size), 0)
	}
	if known && kept.zeros >= 0 && kept.zeros < data.size {
		data = data.written(make([]byte, min((kept.zeros/block+1)*block, data.size)-kept.zeros), kept.zeros)
	}
	return data
}

// cachedListing returns the client's previous listing instead of current, where the policy wants it.
func (c *Client) cachedListing(dir *inode, current []vfs.Entry) []vfs.Entry {
	if c.server.policy.OldListing == nil {
		return current
	}
	if previous, known := c.listings[dir]; known && c.server.policy.OldListing() {
		return slices.Clone(previous)
	}
	c.listings[dir] = slices.Clone(current)
	return current
}

func (c *Client) digestStale(w io.Writer, n *inode) {
	if kept, known := c.stale[n]; known {
		fmt.Fprintf(w, " %s stale %v", n.id, kept)
	}
	if listing, known := c.listings[n]; known {
		fmt.Fprintf(w, " %s lists %v", n.id, listing)
	}
}

// cache is the vfs.Cache of a file.
type cache struct{ file *file }

// Cache is for vfs.CacheOf. Without a policy for old sizes or pages, an open refreshes the cache.
func (f *file) Cache() vfs.Cache {
	if policy := f.process.client.server.policy; policy.OldSize == nil && policy.OldPage == nil {
		return nil
	}
	return cache{f}
}

func (c cache) ReadDirect(p []byte, off int64) (int, error) {
	return c.file.read(p, off, func() content {
		cached := c.file.process.client.file(c.file.node)
		cached.revalidate(c.file.node)
		return cached.view
	})
}

// Drop never removes a stale page, as if the program that has read it kept it mapped.
func (c cache) Drop(size int64) bool {
	defer c.file.lock()()
	if c.file.content().size < size {
		return false
	}
	kept, known := c.file.process.client.stale[c.file.node]
	return !known || (kept.size < 0 || kept.size >= size) && (kept.zeros < 0 || kept.zeros >= size)
}
