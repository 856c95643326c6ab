package enginetest_test

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/remote/remotetest"
	"github.com/kaas-rs/kaas/kaas-storage/storagetest"
)

// restartWith takes the partition over with other options for the same store.
func (f *tiered) restartWith(o storage.RemoteOptions) {
	o.Store = f.store
	f.broker = newJournalBroker(f.t, f.server, "other", storage.Options{Remote: o})
	f.options.Volume = f.broker.volume
	f.take()
}

func TestStoreIsVerified(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, errReplaced := newTiered(t), errors.New("another store")
		var replaced atomic.Bool
		f.restartWith(storage.RemoteOptions{TaskInterval: -1, Verify: func(context.Context) error {
			if replaced.Load() {
				return errReplaced
			}
			return nil
		}})
		f.set(func(c *storage.Config) { c.Remote.LocalRetentionBytes = -1 })
		f.upload(1, 2, 3)

		replaced.Store(true)
		f.set(func(c *storage.Config) { c.Remote.LocalRetentionBytes = 0 })
		f.add(storagetest.Stamped(t, 4))
		_, err := f.DeleteRecords(t.Context(), 1)
		must.Succeed(t, err)
		f.refuses(f.Tier(t.Context()), errReplaced)
		f.has("1 1 3 4")

		must.Succeed(t, f.store.Delete(t.Context(), "p/"+f.objects()[3].String())) // it went to the other store
		replaced.Store(false)
		f.tier()
		f.has("1 3 4 3")
	})
}

func TestCopyMaxAge(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newTiered(t)
		f.set(func(c *storage.Config) { c.SegmentBytes, c.Remote.LocalRetentionBytes = 1<<20, -1 })
		f.restartWith(storage.RemoteOptions{CopyMaxAge: 50 * time.Second})
		produce := func(seconds int) {
			for range seconds {
				f.add(storagetest.Stamped(t, 1)) // the record's timestamp does not count
				time.Sleep(time.Second)
				synctest.Wait()
			}
		}
		has := func(want string) {
			t.Helper()
			f.is(want, f.CopyAge().Round(5*time.Second), len(f.objects()))
		}
		produce(45)
		has("45s 0")
		produce(27)
		has("20s 1")
		f.take()
		has("20s 1")

		f.store.Set(storeOutage)
		produce(60)
		f.store.Set(nil)
		has("1m20s 1")
		time.Sleep(5 * time.Minute)
		has("0s 3")
		produce(10) // the idle time does not count
		has("10s 3")
	})
}

func TestReadContextEndsTheWaitForTheStore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newTiered(t)
		f.upload(1, 2)
		log, err := f.broker.engine.OpenLog(t.Context(), f.broker.volume, "p", storage.WithRemotePrefix("p/"))
		must.Succeed(t, err)
		f.store.Set(remotetest.Hang)
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		for offset := range int64(2) { // remote, then local
			var last error
			for _, err := range log.ReadContext(ctx, offset) {
				last = err
			}
			f.refuses(last, context.DeadlineExceeded)
		}
	})
}
