package vfs

import (
	"math"

	"github.com/kaas-rs/kaas/kaas-storage/vfs/internal/memtree"
)

// Limits bound a file system in memory. Zero means no limit.
type Limits struct {
	Bytes  int64 // beyond them, syscall.ENOSPC
	Inodes int64 // files and directories; beyond them, syscall.ENOSPC
	Quota  int64 // bytes beyond which calls give syscall.EDQUOT; Usage does not show it
}

// Check returns the error of a call after which so many bytes and inodes would be in use, or nil.
func (l Limits) Check(bytes, inodes int64) error {
	return memtree.Limits(l).Check(bytes, inodes)
}

// Usage is what a file system reports while so many bytes and inodes are in use.
func (l Limits) Usage(bytes, inodes int64) Usage {
	if l.Bytes <= 0 {
		l.Bytes = math.MaxInt64
	}
	return Usage{Total: l.Bytes, Free: max(l.Bytes-bytes, 0), Inodes: l.Inodes, FreeInodes: max(l.Inodes-inodes, 0)}
}

// SetLimits changes the size of the file system. What it holds stays, also above the limits.
func (m *Mem) SetLimits(l Limits) { m.Space.SetLimits(memtree.Limits(l)) }
