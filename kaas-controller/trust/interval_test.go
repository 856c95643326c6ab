package trust_test

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/trust"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

func TestKeysAreReadLessOftenAfterTheStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var listings atomic.Int32
		root, err := faultfs.NewFault(vfs.NewMem(1<<20), func(op vfs.Op) error {
			if op.Kind == vfs.OpList && !op.After {
				listings.Add(1)
			}
			return nil
		}).OpenDir(".")
		if err != nil {
			t.Fatal(err)
		}
		makeKey(t, root, 1)
		run(t, open(t, trust.Options{Root: root, Node: 1}))
		during := func(d time.Duration) int32 {
			listings.Store(0)
			<-time.After(d)
			synctest.Wait()
			return listings.Load()
		}
		early, _, late := during(10*time.Second), during(time.Minute), during(100*time.Second)
		if early != 10 || late != 10 {
			t.Errorf("%d listings in the first 10 s and %d in 100 s later, want 10 each", early, late)
		}
	})
}
