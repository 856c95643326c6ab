package vfs

import (
	"math"
	"sync"
	"syscall"
)

// Limits bound a file system in memory. Zero means no limit.
type Limits struct {
	Bytes  int64 // beyond them, syscall.ENOSPC
	Inodes int64 // files and directories; beyond them, syscall.ENOSPC
	Quota  int64 // bytes beyond which calls give syscall.EDQUOT; Usage does not show it
}

// Check returns the error of a call after which so many bytes and inodes would be in use, or nil.
func (l Limits) Check(bytes, inodes int64) error {
	switch {
	case l.Bytes > 0 && bytes > l.Bytes, l.Inodes > 0 && inodes > l.Inodes:
		return syscall.ENOSPC
	case l.Quota > 0 && bytes > l.Quota:
		return syscall.EDQUOT
	}
	return nil
}

// Usage is what a file system reports while so many bytes and inodes are in use.
func (l Limits) Usage(bytes, inodes int64) Usage {
	if l.Bytes <= 0 {
		l.Bytes = math.MaxInt64
	}
	return Usage{Total: l.Bytes, Free: max(l.Bytes-bytes, 0), Inodes: l.Inodes, FreeInodes: max(l.Inodes-inodes, 0)}
}

// nodeCost is what a file or directory takes from the budget besides its content.
const nodeCost = 512

// budget counts the bytes and inodes that a memory file system has handed out.
type budget struct {
	// blocks makes a file cost whole blocks of 4 KiB, as on a disk, instead of the memory it takes.
	blocks bool

	mu            sync.Mutex
	limits        Limits
	bytes, inodes int64
}

// take reserves bytes and inodes, or returns why they do not fit.
func (b *budget) take(bytes, inodes int64) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	// Writes to existing files go on while there are too many of them.
	if err := b.limits.Check(b.bytes+bytes, min(inodes, 1)*(b.inodes+inodes)); err != nil {
		return err
	}
	b.bytes, b.inodes = b.bytes+bytes, b.inodes+inodes
	return nil
}

func (b *budget) give(bytes, inodes int64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.bytes, b.inodes = b.bytes-bytes, b.inodes-inodes
}

// SetLimits changes the size of the file system. What it holds stays, also above the limits.
func (m *Mem) SetLimits(l Limits) {
	m.space.mu.Lock()
	defer m.space.mu.Unlock()
	m.space.limits = l
}

// SetLimits is like Mem.SetLimits. PowerCut passes the limits on.
func (c *Crash) SetLimits(l Limits) { c.mem.SetLimits(l) }
