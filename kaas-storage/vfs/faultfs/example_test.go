package faultfs_test

import (
	"fmt"
	"syscall"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

func ExampleFailNth() {
	firstSync := func(op vfs.Op) bool { return op.Kind == vfs.OpSyncDir && !op.After }
	fsys := faultfs.NewFault(vfs.NewMem(1<<20), faultfs.FailNth(1, firstSync, syscall.EIO))
	dir, _ := fsys.OpenDir(".")
	defer dir.Close()
	fmt.Println(dir.Sync())
	fmt.Println(dir.Sync())
	// Output:
	// sync directory .: input/output error
	// <nil>
}

func ExampleCrash_PowerCut() {
	fsys := faultfs.NewCrash(1 << 20)
	dir, _ := fsys.OpenDir(".")
	defer dir.Close()
	_ = dir.Mkdir("kept")
	_ = dir.Sync()
	_ = dir.Mkdir("lost")
	after, _ := fsys.PowerCut(faultfs.SurviveNone).OpenDir(".")
	defer after.Close()
	fmt.Println(after.List())
	// Output: [{kept true 0 0001-01-01 00:00:00 +0000 UTC}] <nil>
}
