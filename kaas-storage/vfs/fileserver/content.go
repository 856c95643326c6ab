package fileserver

// pageSize bounds what a small write copies. A journal has megabytes, and takes thousands of writes.
const pageSize = 8 << 10

// content is the bytes of a file. It never changes, so caches share it, and a write shares the pages
// that it does not touch.
type content struct {
	pages [][]byte // a page reads as zeros after its end
	size  int64
}

// written returns the content with p at off.
func (c content) written(p []byte, off int64) content {
	next := content{size: max(c.size, off+int64(len(p)))}
	next.pages = make([][]byte, (next.size+pageSize-1)/pageSize)
	copy(next.pages, c.pages)
	for len(p) > 0 {
		old, at := next.pages[off/pageSize], int(off%pageSize)
		page := make([]byte, max(len(old), min(at+len(p), pageSize)))
		copy(page, old)
		n := copy(page[at:], p)
		next.pages[off/pageSize], p, off = page, p[n:], off+int64(n)
	}
	return next
}

// readAt returns how many bytes it has copied.
func (c content) readAt(p []byte, off int64) int {
	p = p[:min(int64(len(p)), max(c.size-off, 0))]
	clear(p)
	for done := 0; done < len(p); {
		page, at := c.pages[(off+int64(done))/pageSize], int((off+int64(done))%pageSize)
		copy(p[done:], page[min(at, len(page)):])
		done += pageSize - at
	}
	return len(p)
}

// head returns a copy of the first n bytes at most.
func (c content) head(n int64) []byte {
	data := make([]byte, min(n, c.size))
	c.readAt(data, 0)
	return data
}

func (c content) bytes() []byte { return c.head(c.size) }

// appliedTo returns a file's content after a write. A client's view, the server's content and the
// durable one are mostly the same, so that one copy serves all three.
func (c *change) appliedTo(old content) content {
	is := func(other content) bool {
		return old.size > 0 && old.size == other.size && &old.pages[0] == &other.pages[0]
	}
	if !is(c.before) && !is(c.after) {
		c.before, c.after = old, old.written(c.data, c.Offset)
	}
	return c.after
}
