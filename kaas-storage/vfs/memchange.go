package vfs

import (
	"syscall"
	"time"
)

// The changes of a memory directory. Each is atomic under the tree's lock.

func (h *memDirHandle) Mkdir(name string) error {
	h.fs.tree.Lock()
	defer h.fs.tree.Unlock()
	return h.link("mkdir", name, newMemDir(time.Now()), 1)
}

func (h *memDirHandle) Create(name string) (File, error) {
	h.fs.tree.Lock()
	defer h.fs.tree.Unlock()
	node := &memFile{space: h.fs.space, links: 1, modified: time.Now()}
	if err := h.link("create", name, node, 1); err != nil {
		return nil, err
	}
	return node.open(h, name, true), nil
}

func (h *memDirHandle) link(operation, name string, child memNode, inodes int64) error {
	if err := h.begin(operation, name); err != nil {
		return err
	}
	if h.node.removed {
		return pathError(operation, h.path, name, syscall.ENOENT)
	}
	if _, taken := h.node.entries[name]; taken {
		return pathError(operation, h.path, name, syscall.EEXIST)
	}
	if err := h.fs.space.take(nodeCost, inodes); err != nil {
		return pathError(operation, h.path, name, err)
	}
	h.node.entries[name] = child
	h.node.modified = time.Now()
	if h.fs.journal != nil {
		h.fs.journal.linked(h.node, h.path, name, child)
	}
	return nil
}

func (h *memDirHandle) Rmdir(name string) error {
	h.fs.tree.Lock()
	defer h.fs.tree.Unlock()
	node, err := h.lookupDir("rmdir", name)
	if err != nil {
		return err
	}
	if len(node.entries) > 0 {
		return pathError("rmdir", h.path, name, ErrNotEmpty)
	}
	h.unlink(name, node)
	return nil
}

func (h *memDirHandle) Remove(name string) error {
	h.fs.tree.Lock()
	defer h.fs.tree.Unlock()
	node, err := h.lookupFile("remove", name)
	if err != nil {
		return err
	}
	h.unlink(name, node)
	return nil
}

func (h *memDirHandle) unlink(name string, child memNode) {
	delete(h.node.entries, name)
	h.node.modified = time.Now()
	child.unlink(h.fs.space)
	if h.fs.journal != nil {
		h.fs.journal.unlinked(h.node, h.path, name, child)
	}
}

func (h *memDirHandle) Rename(oldName, newName string) error { return h.Move(oldName, h, newName) }

// mayReplace is rename's rule for the kinds of both names.
func mayReplace(node, replaced memNode) error {
	if replaced == nil {
		return nil
	}
	_, isDir := node.(*memDir)
	target, ontoDir := replaced.(*memDir)
	switch {
	case isDir && !ontoDir:
		return syscall.ENOTDIR
	case !isDir && ontoDir:
		return syscall.EISDIR
	case ontoDir && len(target.entries) > 0:
		return ErrNotEmpty
	}
	return nil
}
