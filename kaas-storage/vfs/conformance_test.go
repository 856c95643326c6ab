package vfs_test

import (
	"testing"

	"github.com/kaas-rs/kaas/kaas-storage/internal/testtier"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/vfstest"
)

func TestMemConforms(t *testing.T) {
	vfstest.Run(t, func(*testing.T) vfs.FS { return vfs.NewMem(64 << 20) })
}

func TestCrashConforms(t *testing.T) {
	vfstest.Run(t, func(*testing.T) vfs.FS { return vfs.NewCrash(64 << 20) })
}

func TestFaultConforms(t *testing.T) {
	vfstest.Run(t, func(*testing.T) vfs.FS { return vfs.NewFault(vfs.NewMem(64<<20), nil) })
}

func TestStaleConforms(t *testing.T) {
	testtier.Change(t)
	for _, staleness := range []vfs.Staleness{vfs.Coherent, vfs.CachedAttributes, vfs.Trash, vfs.IgnoredSetattr} {
		vfstest.Run(t, func(*testing.T) vfs.FS {
			client := vfs.NewStale(vfs.NewMem(64<<20), vfs.CheckAuto)
			client.Set(staleness)
			return client
		})
	}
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
