package vfs

import (
	"syscall"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/vfs/internal/memtree"
)

// The changes of a memory directory. Each is atomic under the tree's lock.

func (h *memDirHandle) Mkdir(name string) error {
	h.fs.Mu.Lock()
	defer h.fs.Mu.Unlock()
	return h.link("mkdir", name, memtree.NewDir(time.Now()), 1)
}

func (h *memDirHandle) Create(name string) (File, error) {
	h.fs.Mu.Lock()
	defer h.fs.Mu.Unlock()
	node := &memtree.File{Space: h.fs.Space, Links: 1, Modified: time.Now()}
	if err := h.link("create", name, node, 1); err != nil {
		return nil, err
	}
	return h.openNode(node, name, true), nil
}

func (h *memDirHandle) link(operation, name string, child memtree.Node, inodes int64) error {
	if err := h.begin(operation, name); err != nil {
		return err
	}
	if h.node.Removed {
		return pathError(operation, h.path, name, syscall.ENOENT)
	}
	if _, taken := h.node.Entries[name]; taken {
		return pathError(operation, h.path, name, syscall.EEXIST)
	}
	if err := h.fs.Space.Take(memtree.NodeCost, inodes); err != nil {
		return pathError(operation, h.path, name, err)
	}
	h.node.Entries[name] = child
	h.node.Modified = time.Now()
	if h.fs.Journal != nil {
		h.fs.Journal.Linked(h.node, h.path, name, child)
	}
	return nil
}

func (h *memDirHandle) Rmdir(name string) error {
	h.fs.Mu.Lock()
	defer h.fs.Mu.Unlock()
	node, err := h.lookupDir("rmdir", name)
	if err != nil {
		return err
	}
	if len(node.Entries) > 0 {
		return pathError("rmdir", h.path, name, ErrNotEmpty)
	}
	h.unlink(name, node)
	return nil
}

func (h *memDirHandle) Remove(name string) error {
	h.fs.Mu.Lock()
	defer h.fs.Mu.Unlock()
	node, err := h.lookupFile("remove", name)
	if err != nil {
		return err
	}
	h.unlink(name, node)
	return nil
}

func (h *memDirHandle) unlink(name string, child memtree.Node) {
	delete(h.node.Entries, name)
	h.node.Modified = time.Now()
	child.Unlink(h.fs.Space)
	if h.fs.Journal != nil {
		h.fs.Journal.Unlinked(h.node, h.path, name, child)
	}
}

func (h *memDirHandle) Rename(oldName, newName string) error { return h.Move(oldName, h, newName) }

// mayReplace is rename's rule for the kinds of both names.
func mayReplace(node, replaced memtree.Node) error {
	if replaced == nil {
		return nil
	}
	_, isDir := node.(*memtree.Dir)
	target, ontoDir := replaced.(*memtree.Dir)
	switch {
	case isDir && !ontoDir:
		return syscall.ENOTDIR
	case !isDir && ontoDir:
		return syscall.EISDIR
	case ontoDir && len(target.Entries) > 0:
		return ErrNotEmpty
	}
	return nil
}
