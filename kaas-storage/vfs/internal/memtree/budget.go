package memtree

import (
	"sync"
	"syscall"
)

// Limits has the fields of vfs.Limits.
type Limits struct{ Bytes, Inodes, Quota int64 }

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

// NodeCost is what a file or directory takes from the budget besides its content.
const NodeCost = 512

// Budget counts the bytes and inodes that a memory file system has handed out.
type Budget struct {
	// Blocks makes a file cost whole blocks of 4 KiB, as on a disk, instead of the memory it takes.
	Blocks bool

	mu            sync.Mutex
	limits        Limits
	bytes, inodes int64
}

// Take reserves bytes and inodes, or returns why they do not fit.
func (b *Budget) Take(bytes, inodes int64) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	// Writes to existing files go on while there are too many of them.
	if err := b.limits.Check(b.bytes+bytes, min(inodes, 1)*(b.inodes+inodes)); err != nil {
		return err
	}
	b.bytes, b.inodes = b.bytes+bytes, b.inodes+inodes
	return nil
}

// Give returns what Take has reserved.
func (b *Budget) Give(bytes, inodes int64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.bytes, b.inodes = b.bytes-bytes, b.inodes-inodes
}

// SetLimits changes the limits. What has been taken stays.
func (b *Budget) SetLimits(l Limits) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.limits = l
}

// State returns the limits, and the bytes and inodes in use.
func (b *Budget) State() (limits Limits, bytes, inodes int64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.limits, b.bytes, b.inodes
}
