package vfs

import (
	"syscall"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/vfs/internal/memtree"
)

// between finds the entry and the target of a call on two directories. The caller holds the tree's
// lock.
func (h *memDirHandle) between(operation, name string, to Dir, newName string) (memtree.Node, *memDirHandle, error) {
	target, is := to.(*memDirHandle)
	if !is || target.fs != h.fs {
		return nil, nil, pathError(operation, h.path, name, syscall.EXDEV)
	}
	if err := target.begin(operation, newName); err != nil {
		return nil, nil, err
	}
	node, err := h.lookup(operation, name)
	if err == nil && target.node.Removed {
		err = pathError(operation, target.path, newName, syscall.ENOENT)
	}
	return node, target, err
}

func (h *memDirHandle) Link(name string, to Dir, newName string) error {
	h.fs.Mu.Lock()
	defer h.fs.Mu.Unlock()
	node, target, err := h.between("link", name, to, newName)
	if err != nil {
		return err
	}
	file, isFile := node.(*memtree.File)
	if !isFile {
		return pathError("link", h.path, name, syscall.EPERM)
	}
	if err := target.link("link", newName, file, 0); err != nil {
		return err
	}
	file.Mu.Lock()
	defer file.Mu.Unlock()
	file.Links++
	return nil
}

func (h *memDirHandle) Move(name string, to Dir, newName string) error {
	h.fs.Mu.Lock()
	defer h.fs.Mu.Unlock()
	node, target, err := h.between("rename", name, to, newName)
	if err != nil {
		return err
	}
	replaced := target.node.Entries[newName]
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
		replaced.Unlink(h.fs.Space)
	}
	delete(h.node.Entries, name)
	target.node.Entries[newName] = node
	h.node.Modified, target.node.Modified = time.Now(), time.Now()
	if h.fs.Journal != nil {
		h.fs.Journal.Renamed(h.node, target.node, h.path, name, newName, node)
	}
	return nil
}

// contains reports whether dir is node or lies below it.
func contains(node memtree.Node, dir *memtree.Dir) bool {
	top, isDir := node.(*memtree.Dir)
	if !isDir || top == dir {
		return isDir
	}
	for _, child := range top.Entries {
		if contains(child, dir) {
			return true
		}
	}
	return false
}
