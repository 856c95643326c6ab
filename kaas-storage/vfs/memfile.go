package vfs

import (
	"io"
	"io/fs"
	"os"
	"syscall"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/vfs/internal/memtree"
)

// openNode makes a handle; the caller holds the tree's lock, so that a removal
// cannot free the bytes before the handle counts.
func (h *memDirHandle) openNode(f *memtree.File, name string, writable bool) *memFileHandle {
	f.Mu.Lock()
	defer f.Mu.Unlock()
	f.Handles++
	return &memFileHandle{node: f, journal: h.fs.Journal, directory: h.path, name: name, writable: writable}
}

// memFileHandle is an opened memtree.File.
type memFileHandle struct {
	node      *memtree.File
	journal   memtree.Journal
	directory string
	name      string
	writable  bool
	closed    bool // guarded by node.Mu
}

func (h *memFileHandle) Name() string     { return h.name }
func (h *memFileHandle) OSFile() *os.File { return nil }

func (h *memFileHandle) fail(operation string, err error) error {
	return pathError(operation, h.directory, h.name, err)
}

func (h *memFileHandle) ReadAt(p []byte, off int64) (int, error) {
	h.node.Mu.RLock()
	defer h.node.Mu.RUnlock()
	if h.closed {
		return 0, h.fail("read", fs.ErrClosed)
	}
	if off < 0 {
		return 0, h.fail("read", syscall.EINVAL)
	}
	n := h.node.Content.ReadAt(p, off)
	if n < len(p) {
		return n, io.EOF
	}
	return n, nil
}

func (h *memFileHandle) WriteAt(p []byte, off int64) (int, error) {
	h.node.Mu.Lock()
	defer h.node.Mu.Unlock()
	n, err := h.writeLocked(p, off)
	if err != nil {
		return n, h.fail("write", err)
	}
	return n, nil
}

func (h *memFileHandle) WriteVec(bufs [][]byte, off int64) (int64, error) {
	h.node.Mu.Lock()
	defer h.node.Mu.Unlock()
	var written int64
	for _, buf := range bufs {
		n, err := h.writeLocked(buf, off+written)
		written += int64(n)
		if err != nil {
			return written, h.fail("write", err)
		}
	}
	return written, nil
}

func (h *memFileHandle) writeLocked(p []byte, off int64) (int, error) {
	if h.closed {
		return 0, fs.ErrClosed
	}
	if !h.writable {
		return 0, syscall.EBADF
	}
	n, err := h.node.Content.WriteAt(h.node.Space, p, off)
	h.node.Modified = time.Now()
	if h.journal != nil && n > 0 {
		h.journal.Wrote(h.node, p[:n], off)
	}
	return n, err
}

// Extend implements Extender for a faultfs.Crash. Memory itself gains nothing by it.
func (h *memFileHandle) Extend(off, size int64) error {
	if h.journal == nil {
		return h.fail("extend", ErrNoPreallocation)
	}
	_, err := h.WriteAt(make([]byte, size), off)
	return err
}

// Preallocate implements Preallocator for a faultfs.Crash, whose budget then counts the blocks.
func (h *memFileHandle) Preallocate(off, size int64) error {
	h.node.Mu.Lock()
	defer h.node.Mu.Unlock()
	switch {
	case h.journal == nil:
		return h.fail("preallocate", ErrNoPreallocation)
	case h.closed:
		return h.fail("preallocate", fs.ErrClosed)
	case !h.writable || off < 0 || size > memtree.LargestFile-off:
		return h.fail("preallocate", syscall.EINVAL)
	}
	if err := h.node.Content.GrowBlocks(h.node.Space, off+size); err != nil {
		return h.fail("preallocate", err)
	}
	return nil
}

// Truncate implements Extender.
func (h *memFileHandle) Truncate(size int64) error {
	h.node.Mu.Lock()
	defer h.node.Mu.Unlock()
	switch {
	case h.closed:
		return h.fail("truncate", fs.ErrClosed)
	case !h.writable || size < 0 || size > h.node.Content.Size:
		return h.fail("truncate", syscall.EINVAL)
	}
	h.node.Content.Truncate(h.node.Space, size)
	h.node.Modified = time.Now()
	if h.journal != nil {
		h.journal.Truncated(h.node, size)
	}
	return nil
}

func (h *memFileHandle) Sync() error {
	h.node.Mu.Lock()
	defer h.node.Mu.Unlock()
	if h.closed {
		return h.fail("sync", fs.ErrClosed)
	}
	if h.journal != nil {
		h.journal.SyncedFile(h.node)
	}
	return nil
}

func (h *memFileHandle) Size() (int64, error) {
	h.node.Mu.RLock()
	defer h.node.Mu.RUnlock()
	if h.closed {
		return 0, h.fail("stat", fs.ErrClosed)
	}
	return h.node.Content.Size, nil
}

func (h *memFileHandle) Close() error {
	h.node.Mu.Lock()
	defer h.node.Mu.Unlock()
	if h.closed {
		return h.fail("close", fs.ErrClosed)
	}
	h.closed = true
	h.node.Handles--
	h.node.ReleaseLocked()
	return nil
}
