package remoteowner_test

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/remoteowner"
	"github.com/kaas-rs/kaas/kaas-storage/remote"
	"github.com/kaas-rs/kaas/kaas-storage/remote/remotetest"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func TestPurgeRemovesInterruptedUploads(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk := vfs.NewMem(0)
		store := remote.NewFS(disk)
		b := start(t, vfs.NewMem(0), store)
		b.expectAfter(time.Minute, remoteowner.OK)
		must.Succeed(t, store.Put(t.Context(), "deleted/id/0/object", remote.Bytes(nil)))
		must.Succeed(t, store.Put(t.Context(), "live/id/0/object", remote.Bytes(nil)))
		must.Succeed(t, disk.MkdirAll("deleted/id/1"))
		dir, err := disk.OpenDir("deleted/id/0")
		must.Succeed(t, err)
		must.Succeed(t, vfs.WriteFileAtomic(dir, "~UPLOAD", []byte("records")))

		must.Succeed(t, b.Purge(t.Context(), "deleted/id/"))
		if _, err := disk.OpenDir("deleted"); err == nil || count(t, store, "live/") != 1 {
			t.Errorf("the deleted topic's directory: %v; other objects: %d", err, count(t, store, "live/"))
		}
	})
}

func TestTokensAreDeletedAfterFailedDeletions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var allowed atomic.Bool
		store := remotetest.NewFault(remote.NewFS(vfs.NewMem(0)), func(_ context.Context, op remotetest.Op) error {
			if op.Kind == remotetest.Delete && !allowed.Load() {
				return errDown
			}
			return nil
		})
		b := start(t, vfs.NewMem(0), store)
		b.expectAfter(10*time.Minute, remoteowner.OK)
		allowed.Store(true)
		b.expectAfter(time.Minute, remoteowner.OK)
		if got := count(t, store, ""); got != 5 {
			t.Errorf("the store has %d tokens", got)
		}
	})
}
