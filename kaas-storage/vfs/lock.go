package vfs

import (
	"errors"
	"io/fs"
)

// Locker is a File that can be locked. Call it through [TryLock].
type Locker interface {
	TryLock() (bool, error)
}

// TryLock takes an exclusive advisory lock (flock) on a file that is open for writing, and holds it
// until the file is closed. It reports false if another handle has the lock. The error matches
// errors.ErrUnsupported if the file system has no locks.
//
// A lock does not fence: a file server revokes it without telling its holder.
func TryLock(file File) (bool, error) {
	if lockable, can := file.(Locker); can {
		return lockable.TryLock()
	}
	return false, pathError("lock", "", file.Name(), errors.ErrUnsupported)
}

func (h *memFileHandle) TryLock() (bool, error) {
	h.node.Mu.Lock()
	defer h.node.Mu.Unlock()
	if h.closed {
		return false, h.fail("lock", fs.ErrClosed)
	}
	if holder, _ := h.node.LockedBy.(*memFileHandle); holder == nil || holder.closed {
		h.node.LockedBy = h
	}
	return h.node.LockedBy == h, nil
}
