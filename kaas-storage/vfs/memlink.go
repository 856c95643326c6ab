package vfs

import (
	"syscall"
	"time"
)

// between finds the entry and the target of a call on two directories. The caller holds the tree's
// lock.
func (h *memDirHandle) between(operation, name string, to Dir, newName string) (memNode, *memDirHandle, error) {
	target, is := to.(*memDirHandle)
	if !is || target.fs != h.fs {
		return nil, nil, pathError(operation, h.path, name, syscall.EXDEV)
	}
	if err := target.begin(operation, newName); err != nil {
		return nil, nil, err
	}
	node, err := h.lookup(operation, name)
	if err == nil && target.node.removed {
		err = pathError(operation, target.path, newName, syscall.ENOENT)
	}
	return node, target, err
}

func (h *memDirHandle) Link(name string, to Dir, newName string) error {
	h.fs.tree.Lock()
	defer h.fs.tree.Unlock()
	node, target, err := h.between("link", name, to, newName)
	if err != nil {
		return err
	}
	file, isFile := node.(*memFile)
	if !isFile {
		return pathError("link", h.path, name, syscall.EPERM)
	}
	if err := target.link("link", newName, file, 0); err != nil {
		return err
	}
	file.mu.Lock()
	defer file.mu.Unlock()
	file.links++
	return nil
}

func (h *memDirHandle) Move(name string, to Dir, newName string) error {
	h.fs.tree.Lock()
	defer h.fs.tree.Unlock()
	node, target, err := h.between("rename", name, to, newName)
	if err != nil {
		return err
	}
	replaced := target.node.entries[newName]
	if replaced == node {
		return nil
	}
	if target.node != h.node && contains(node, target.node) {
		return pathError("rename", h.path, name, syscall.EINVAL)
	}
	if err := mayReplace(node, replaced); err != nil {
		return pathError("rename", target.path, newName, err)
	}
	if replaced != nil {
		replaced.unlink(h.fs.space)
	}
	delete(h.node.entries, name)
	target.node.entries[newName] = node
	h.node.modified, target.node.modified = time.Now(), time.Now()
	if h.fs.journal != nil {
		h.fs.journal.renamed(h.node, target.node, h.path, name, newName, node)
	}
	return nil
}

// contains reports whether dir is node or lies below it.
func contains(node memNode, dir *memDir) bool {
	top, isDir := node.(*memDir)
	if !isDir || top == dir {
		return isDir
	}
	for _, child := range top.entries {
		if contains(child, dir) {
			return true
		}
	}
	return false
}
