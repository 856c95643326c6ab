package faultfs_test

import (
	"testing"

	"github.com/kaas-rs/kaas/kaas-storage/internal/testtier"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/vfstest"
)

func TestCrashConforms(t *testing.T) {
	vfstest.Run(t, func(*testing.T) vfs.FS { return faultfs.NewCrash(64 << 20) })
}

func TestFaultConforms(t *testing.T) {
	vfstest.Run(t, func(*testing.T) vfs.FS { return faultfs.NewFault(vfs.NewMem(64<<20), nil) })
}

func TestStaleConforms(t *testing.T) {
	testtier.Change(t)
	for _, staleness := range []faultfs.Staleness{faultfs.Coherent, faultfs.CachedAttributes, faultfs.Trash, faultfs.IgnoredSetattr} {
		vfstest.Run(t, func(*testing.T) vfs.FS {
			client := faultfs.NewStale(vfs.NewMem(64<<20), vfs.CheckAuto)
			client.Set(staleness)
			return client
		})
	}
}
