package vfs

import (
	"syscall"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/vfs/internal/memtree"
)

// Mem is a file system in memory. Bytes are stored once and count against a
// budget in whole chunks (4 KiB for a small file, 1 MiB steps for a large
// one), each file and directory costs 512 bytes more; beyond the budget writes give
// syscall.ENOSPC. Removed files keep their bytes until their last handle is
// closed. Errors are those that Linux gives. Syncs have nothing to do.
type Mem struct{ memTree }

// memTree is embedded, so that package faultfs can reach its fields.
type memTree = memtree.Tree

// NewMem makes an empty file system of the given size in bytes. Zero or less means no limit.
func NewMem(budgetBytes int64) *Mem {
	m := &Mem{memTree{Space: &memtree.Budget{}, Root: memtree.NewDir(time.Now())}}
	m.SetLimits(Limits{Bytes: budgetBytes})
	return m
}

// OpenDir implements FS.
func (m *Mem) OpenDir(path string) (Dir, error) {
	elements, err := splitPath("open", path)
	if err != nil {
		return nil, err
	}
	m.Mu.RLock()
	defer m.Mu.RUnlock()
	node := m.Root
	for _, element := range elements {
		child, ok := node.Entries[element]
		if !ok {
			return nil, pathError("open", "", path, syscall.ENOENT)
		}
		if node, ok = child.(*memtree.Dir); !ok {
			return nil, pathError("open", "", path, syscall.ENOTDIR)
		}
	}
	return &memDirHandle{fs: m, node: node, path: path}, nil
}

// MkdirAll implements FS.
func (m *Mem) MkdirAll(path string) error { return MkdirAll(m, path) }

// Usage implements FS. The total is the budget.
func (m *Mem) Usage() (Usage, error) {
	limits, bytes, inodes := m.Space.State()
	return Limits(limits).Usage(bytes, inodes), nil
}

// Close does nothing: the content lives as long as the Mem is referred to and
// can be opened again.
func (m *Mem) Close() error { return nil }
