package enginetest_test

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/internal/testtier"
	"github.com/kaas-rs/kaas/kaas-storage/remote"
	"github.com/kaas-rs/kaas/kaas-storage/remote/remotetest"
	"github.com/kaas-rs/kaas/kaas-storage/storagetest"
)

func TestOnlyTheOwnerChangesTheStore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newTiered(t)
		f.set(func(c *storage.Config) { c.Remote.LocalRetentionBytes = -1 })
		f.upload(1, 2, 3)
		f.add(storagetest.Stamped(t, 4))
		f.store.Set(func(context.Context, remotetest.Op) error { return remote.ErrThrottled })
		f.refuses(f.Tier(t.Context()), remote.ErrThrottled) // leaves a PUT to repeat
		f.store.Set(func(_ context.Context, op remotetest.Op) error {
			if f.disowned.Load() && (op.Kind == remotetest.Put || op.Kind == remotetest.Delete) {
				t.Errorf("%s %s", op.Kind, op.Key)
			}
			return nil
		})

		f.disowned.Store(true)
		f.set(func(c *storage.Config) { c.Remote.LocalRetentionBytes = 0 })
		_, err := f.DeleteRecords(t.Context(), 1)
		must.Succeed(t, err)
		f.upload(5)
		f.has("1 1 3 3")

		f.disowned.Store(false)
		f.tier()
		f.has("1 4 5 4")
	})
}

func TestOnlyTheOwnerExpiresRemoteSegments(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newTiered(t)
		f.upload(1, 2, 3)
		f.disowned.Store(true)
		f.set(func(c *storage.Config) { c.RetentionBytes = int64(len(f.log[0])) })
		f.tier()
		f.has("0 2 3 3")
		f.disowned.Store(false)
		f.tier()
		f.has("2 2 3 1")
	})
}

func TestUploadRateIsLimited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newTiered(t)
		f.broker.engine.SetRemoteLimits(0, int64(len(storagetest.Stamped(t, 1)))) // one batch a second
		f.upload(make([]int64, 13)...)
		f.is("3", f.Tiers().TieredEnd)             // a burst of two seconds, and one segment on credit
		for _, want := range []string{"4", "13"} { // the deferred segment, then one of nine batches
			time.Sleep(time.Second)
			f.tier()
			f.is(want, f.Tiers().TieredEnd)
		}
		time.Sleep(8 * time.Second)
		f.upload(0)
		f.is("13", f.Tiers().TieredEnd)
		time.Sleep(time.Second)
		f.tier()
		f.is("14", f.Tiers().TieredEnd)
	})
}

// The consumer reads the first object, and the GETs for the records of the other four never end.
func TestReadAheadKeeps16GetsInFlight(t *testing.T) {
	testtier.Change(t)
	synctest.Test(t, func(t *testing.T) {
		const consumed = 18
		f := newTiered(t)
		block := sourceBatch(0, 0, func(b *batch.Builder) { b.Add(1, nil, make([]byte, 1022<<10)) })
		for _, blocks := range []int{consumed, 16, 16, 16, 16, 1} {
			for range blocks {
				f.add(block)
			}
			f.tier()
		}
		first := "p/" + f.objects()[0].String()
		var gets, blocks atomic.Int64
		f.store.Set(func(ctx context.Context, op remotetest.Op) error {
			switch {
			case op.Key == first || op.Kind != remotetest.Get || !op.After:
			case len(op.Data) < len(block):
				time.Sleep(30 * time.Millisecond) // the consumer goes on while an index loads
			default:
				gets.Add(1)
				blocks.Add(int64(len(op.Data) / len(block)))
				return remotetest.Hang(ctx, op)
			}
			return nil
		})
		for i := range int64(consumed) {
			section, err := f.section(i * int64(block.Count()))
			must.Succeed(t, err)
			t.Cleanup(section.Release) // a response that is being sent is not read-ahead
			synctest.Wait()
		}
		time.Sleep(70 * time.Millisecond)
		f.is("16 64", gets.Load(), blocks.Load())
	})
}

func TestStalledConsumersLeaveTheCacheToOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const blocks, cached, stalled = 120, 64, 8
		f := newTiered(t)
		block := sourceBatch(0, 0, func(b *batch.Builder) { b.Add(1, nil, make([]byte, 16<<10)) })
		f.cacheBytes = cached * int64(len(block))
		must.Succeed(t, f.Handover(t.Context()))
		f.restart()
		f.take()
		for range blocks {
			f.add(block)
			f.tier()
		}
		// fetch returns a response of up to 14 blocks, and fails the test if it has to wait for memory.
		fetch := func(first int64) (response []*storage.Section) {
			o, count := storage.ReadOptions{AtLeastOneBatch: true}, int64(block.Count())
			for i := first; i < first+14; i++ {
				ctx, cancel := context.WithTimeout(t.Context(), time.Second)
				loaded, err := f.ReadWait(ctx, i*count, o)
				cancel()
				must.Succeed(t, err)
				loaded.Release()
				section, err := f.Read(i*count, o)
				if errors.Is(err, storage.ErrNotCached) {
					break
				}
				must.Succeed(t, err)
				t.Cleanup(section.Release)
				response, o.Pinned = append(response, section), o.Pinned+section.Pinned()
			}
			time.Sleep(11 * time.Second) // the cache protects what it has read ahead for 10 s
			return response
		}
		var held []*storage.Section
		for consumer := range int64(stalled) {
			response := fetch(14 * consumer)
			if held = append(held, response...); len(response) == 0 {
				t.Fatalf("consumer %d gets no records", consumer)
			}
		}
		for _, section := range held {
			section.Release()
		}
		f.is("14", len(fetch(0)))
	})
}
