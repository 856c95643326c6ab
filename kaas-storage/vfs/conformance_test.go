package vfs_test

import (
	"testing"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/vfstest"
)

func TestMemConforms(t *testing.T) {
	vfstest.Run(t, func(*testing.T) vfs.FS { return vfs.NewMem(64 << 20) })
}

// guardedFS guards every directory of a file system that is always mounted.
type guardedFS struct{ vfs.FS }

func (f guardedFS) OpenDir(path string) (vfs.Dir, error) {
	dir, err := f.FS.OpenDir(path)
	if err != nil {
		return nil, err
	}
	return vfs.Guard(dir, func() error { return nil }), nil
}

func TestGuardConforms(t *testing.T) {
	vfstest.Run(t, func(*testing.T) vfs.FS { return guardedFS{vfs.NewMem(64 << 20)} })
}
