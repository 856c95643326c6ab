package enginetest_test

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/remote"
	"github.com/kaas-rs/kaas/kaas-storage/remote/remotetest"
	"github.com/kaas-rs/kaas/kaas-storage/storagetest"
)

// depose starts a new leader on another machine, and returns the old one, which has not noticed.
func (f *tiered) depose() *storage.Partition {
	old := f.Partition
	f.restart()
	f.take()
	return old
}

func TestSweepKeepsAnUploadBetweenItsPages(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newTiered(t)
		f.upload(1, 2)
		for i := range remote.PageSize { // these sort before all segments
			must.Succeed(t, f.store.Put(t.Context(), fmt.Sprint("p/0-", i), remote.Bytes(nil)))
		}
		produce := sync.OnceFunc(func() { f.add(storagetest.Stamped(t, 3)) })
		f.store.Set(func(context.Context, remotetest.Op) error {
			produce() // the first request of this pass is the sweep's listing
			return nil
		})
		f.tier()
		f.has("0 2 3 3")
	})
}

func TestDeposedLeaderKeepsObjectsOfItsSuccessor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newTiered(t)
		f.upload(1, 2)
		old := f.depose()
		f.upload(3, 4)
		must.Succeed(t, old.Tier(t.Context()))
		f.has("0 3 4 4")
		f.serves(f.log...)
	})
}

func TestDeposedLeaderKeepsFilesOfItsSuccessor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newTiered(t)
		evicting := f.options.Config
		f.set(func(c *storage.Config) { c.Remote.LocalRetentionBytes = -1 })
		f.upload(1, 2, 3)
		old := f.depose()
		old.SetConfig(evicting)
		f.refuses(old.Tier(t.Context()), storage.ErrFenced)
		synctest.Wait()
		f.has("0 0 3 3")
		f.serves(f.log...)
	})
}
