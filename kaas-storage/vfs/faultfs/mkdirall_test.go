package faultfs_test

import (
	"errors"
	"syscall"
	"testing"

	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

// Each level is durable when MkdirAll returns, also one that another process had
// made without syncing it.
func TestMkdirAllIsDurable(t *testing.T) {
	crash := faultfs.NewCrash(0)
	must.Succeed(t, openDir(t, crash, ".").Mkdir("a"))
	must.Succeed(t, crash.MkdirAll("a/b/c"))
	if got := after(t, crash, faultfs.SurviveNone); got != "a/ a/b/ a/b/c/" {
		t.Errorf("left is %q", got)
	}
}

func TestMkdirAllFailing(t *testing.T) {
	for _, kind := range []vfs.OpKind{vfs.OpOpenDir, vfs.OpMkdir, vfs.OpSyncDir, vfs.OpCloseDir} {
		for n := 1; n <= 2; n++ {
			fsys := faultfs.NewFault(vfs.NewMem(0), faultfs.FailNth(n, on(kind, false), syscall.EIO))
			if err := fsys.MkdirAll("a/b"); !errors.Is(err, syscall.EIO) {
				t.Errorf("%v number %d: %v", kind, n, err)
			}
			must.Succeed(t, fsys.MkdirAll("a/b"))
		}
	}
}
