package enginetest_test

import (
	"runtime"
	"testing"
	"testing/synctest"
	"weak"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

// What survives one collection counts as live, and raises the heap's next goal. A program that
// opens and closes logs in a loop would grow without bound.
func TestOneCollectionFreesAClosedEngine(t *testing.T) {
	var filesystem weak.Pointer[faultfs.Crash]
	synctest.Test(t, func(t *testing.T) {
		memory, l, config := faultfs.NewCrash(64<<20), newLedger(), storage.DefaultConfig()
		filesystem = weak.Make(memory)
		if err := work(memory, l, config, []workStep{l.step, l.step}); err != nil {
			t.Fatal(err)
		}
		if err := l.verify(memory, config); err != nil {
			t.Fatal(err)
		}
	})
	runtime.GC()
	if filesystem.Value() != nil {
		t.Error("the file system of a closed engine is still reachable")
	}
}
