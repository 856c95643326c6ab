package vfs

import (
	"io/fs"
	"maps"
	"path"
	"slices"
	"sync/atomic"
	"syscall"

	"github.com/kaas-rs/kaas/kaas-storage/vfs/internal/memtree"
)

// longestName is Linux's NAME_MAX.
const longestName = 255

// memDirHandle is an opened memtree.Dir.
type memDirHandle struct {
	fs     *Mem
	node   *memtree.Dir
	path   string
	closed atomic.Bool
}

func (h *memDirHandle) Path() string { return h.path }

func (h *memDirHandle) Close() error {
	if h.closed.Swap(true) {
		return pathError("close", h.path, "", fs.ErrClosed)
	}
	return nil
}

// begin checks handle and name before an operation.
func (h *memDirHandle) begin(operation, name string) error {
	if err := checkName(operation, h.path, name); err != nil {
		return err
	}
	if h.closed.Load() {
		return pathError(operation, h.path, name, fs.ErrClosed)
	}
	if len(name) > longestName {
		return pathError(operation, h.path, name, syscall.ENAMETOOLONG)
	}
	return nil
}

// lookup finds an entry; the caller holds the tree's lock.
func (h *memDirHandle) lookup(operation, name string) (memtree.Node, error) {
	if err := h.begin(operation, name); err != nil {
		return nil, err
	}
	child, ok := h.node.Entries[name]
	if !ok {
		return nil, pathError(operation, h.path, name, syscall.ENOENT)
	}
	return child, nil
}

func (h *memDirHandle) lookupDir(operation, name string) (*memtree.Dir, error) {
	child, err := h.lookup(operation, name)
	if err != nil {
		return nil, err
	}
	dir, ok := child.(*memtree.Dir)
	if !ok {
		return nil, pathError(operation, h.path, name, syscall.ENOTDIR)
	}
	return dir, nil
}

func (h *memDirHandle) lookupFile(operation, name string) (*memtree.File, error) {
	child, err := h.lookup(operation, name)
	if err != nil {
		return nil, err
	}
	file, ok := child.(*memtree.File)
	if !ok {
		return nil, pathError(operation, h.path, name, syscall.EISDIR)
	}
	return file, nil
}

func (h *memDirHandle) OpenDir(name string) (Dir, error) {
	h.fs.Mu.RLock()
	defer h.fs.Mu.RUnlock()
	node, err := h.lookupDir("open", name)
	if err != nil {
		return nil, err
	}
	return &memDirHandle{fs: h.fs, node: node, path: path.Join(h.path, name)}, nil
}

func (h *memDirHandle) Open(name string) (File, error)      { return h.openFile(name, false) }
func (h *memDirHandle) OpenWrite(name string) (File, error) { return h.openFile(name, true) }

func (h *memDirHandle) openFile(name string, writable bool) (File, error) {
	h.fs.Mu.RLock()
	defer h.fs.Mu.RUnlock()
	node, err := h.lookupFile("open", name)
	if err != nil {
		return nil, err
	}
	return h.openNode(node, name, writable), nil
}

func (h *memDirHandle) OpenClaim(name string) (Claim, error) {
	h.fs.Mu.RLock()
	defer h.fs.Mu.RUnlock()
	node, err := h.lookupDir("hold", name)
	if err != nil {
		return nil, err
	}
	return &memClaim{fs: h.fs, node: node, parent: h.node, path: path.Join(h.path, name)}, nil
}

func (h *memDirHandle) Stat(name string) (Entry, error) {
	h.fs.Mu.RLock()
	defer h.fs.Mu.RUnlock()
	node, err := h.lookup("stat", name)
	if err != nil {
		return Entry{}, err
	}
	return entryOf(node, name), nil
}

func entryOf(node memtree.Node, name string) Entry {
	size, modified := node.Stat()
	_, isDir := node.(*memtree.Dir)
	return Entry{Name: name, IsDir: isDir, Size: size, ModTime: modified}
}

func (h *memDirHandle) List() ([]Entry, error) {
	h.fs.Mu.RLock()
	defer h.fs.Mu.RUnlock()
	if h.closed.Load() {
		return nil, pathError("list", h.path, "", fs.ErrClosed)
	}
	if h.node.Removed {
		return nil, pathError("list", h.path, "", syscall.ENOENT)
	}
	entries := make([]Entry, 0, len(h.node.Entries))
	for _, name := range slices.Sorted(maps.Keys(h.node.Entries)) {
		_, isDir := h.node.Entries[name].(*memtree.Dir)
		entries = append(entries, Entry{Name: name, IsDir: isDir})
	}
	return entries, nil
}

func (h *memDirHandle) Sync() error {
	h.fs.Mu.Lock()
	defer h.fs.Mu.Unlock()
	if h.closed.Load() {
		return pathError("sync", h.path, "", fs.ErrClosed)
	}
	if h.fs.Journal != nil {
		h.fs.Journal.SyncedDir(h.node)
	}
	return nil
}
