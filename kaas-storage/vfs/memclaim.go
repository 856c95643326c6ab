package vfs

import (
	"io/fs"
	"path"
	"sync/atomic"

	"github.com/kaas-rs/kaas/kaas-storage/vfs/internal/memtree"
)

// memClaim is a Claim on a memtree.Dir.
type memClaim struct {
	fs     *Mem
	node   *memtree.Dir
	parent *memtree.Dir // for good: a rename leaves a node in its directory
	path   string
	closed atomic.Bool
}

func (c *memClaim) Check() error {
	if c.closed.Load() {
		return pathError("check", c.path, "", fs.ErrClosed)
	}
	c.fs.Mu.RLock()
	defer c.fs.Mu.RUnlock()
	if c.node.Removed {
		return pathError("check", c.path, "", ErrUnlinked)
	}
	return nil
}

func (c *memClaim) Parent() (Dir, error) {
	if err := c.Check(); err != nil {
		return nil, err
	}
	return &memDirHandle{fs: c.fs, node: c.parent, path: path.Dir(c.path)}, nil
}

func (c *memClaim) Close() error {
	if c.closed.Swap(true) {
		return pathError("close", c.path, "", fs.ErrClosed)
	}
	return nil
}
