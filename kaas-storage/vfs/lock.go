package vfs

import (
	"errors"
	"io/fs"
)

// TryLock takes an exclusive advisory lock (flock) on a file that is open for writing, and holds it
// until the file is closed. It reports false if another handle has the lock. The error matches
// errors.ErrUnsupported if the file system has no locks.
//
// A lock does not fence: a file server revokes it without telling its holder.
func TryLock(file File) (bool, error) {
	if lockable, can := file.(interface{ tryLock() (bool, error) }); can {
		return lockable.tryLock()
	}
	return false, pathError("lock", "", file.Name(), errors.ErrUnsupported)
}

// The hook is not called.
func (f *faultFile) tryLock() (bool, error) { return TryLock(f.inner) }

func (h *memFileHandle) tryLock() (bool, error) {
	h.node.mu.Lock()
	defer h.node.mu.Unlock()
	if h.closed {
		return false, h.fail("lock", fs.ErrClosed)
	}
	if holder := h.node.lockedBy; holder == nil || holder.closed {
		h.node.lockedBy = h
	}
	return h.node.lockedBy == h, nil
}
