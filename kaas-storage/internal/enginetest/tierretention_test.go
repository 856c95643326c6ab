package enginetest_test

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/remote"
	"github.com/kaas-rs/kaas/kaas-storage/remote/remotetest"
)

var errStoreDown = errors.New("the store is down")

func storeOutage(context.Context, remotetest.Op) error { return errStoreDown }

// trickle appends a record and runs a pass every ten seconds.
func (f *tiered) trickle(records int) {
	f.t.Helper()
	for range records {
		f.upload(time.Now().UnixMilli())
		time.Sleep(10 * time.Second)
	}
}

func TestSlowPartitionLeavesTheVolume(t *testing.T) {
	const year = 365 * 24 * time.Hour
	for name, c := range map[string]struct {
		ahead, local, total time.Duration
		segmentBytes        int64
	}{
		"trickle":                               {0, time.Minute, -1, 1 << 20},
		"future record in a closed segment":     {year, time.Minute, -1, 14},
		"future record in the active segment":   {year, time.Minute, -1, 1 << 20},
		"future record without local retention": {year, -1, time.Minute, 1 << 20},
	} {
		inBubble(t, name, func(t *testing.T) {
			f := newTiered(t)
			f.set(func(config *storage.Config) {
				config.SegmentBytes, config.RetentionAge = c.segmentBytes, c.total
				config.Remote.LocalRetentionAge, config.Remote.LocalRetentionBytes = c.local, -1
			})
			f.upload(time.Now().Add(c.ahead).UnixMilli())
			f.trickle(5)
			f.is("0", f.Tiers().LocalStart)
			f.trickle(25)
			if got := f.Tiers(); got.TieredEnd < 24 || got.LocalStart < 16 || got.LocalStart > 25 {
				t.Errorf("after 31 records in five minutes: %+v", got)
			}
			if objects := len(f.objects()); c.segmentBytes > 14 && objects > 5 {
				t.Errorf("%d uploads in five minutes", objects)
			}
			f.serves(f.log...)
		})
	}
}

func TestRetentionPassesMissingObjects(t *testing.T) {
	for _, lost := range [][]int{{0}, {1}, {2}, {0, 1}, {0, 2}, {1, 2}} {
		for _, limit := range []string{"bytes", "age"} {
			inBubble(t, fmt.Sprint(limit, lost), func(t *testing.T) {
				f, now := newTiered(t), time.Now().UnixMilli()
				f.upload(1, 2, 3, 4, now, now)
				objects := f.objects()
				for _, i := range lost {
					must.Succeed(t, f.store.Delete(t.Context(), "p/"+objects[i].String()))
				}
				f.take()
				f.set(func(c *storage.Config) {
					if limit == "age" {
						c.RetentionAge = time.Hour
					} else {
						c.RetentionBytes = int64(2 * len(f.log[0]))
					}
				})
				f.tier()
				f.has("4 5 6 2")
			})
		}
	}
}

// The missing object may come back, and its records are newer than those after it.
func TestRetentionKeepsAnUnexpiredMissingObject(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newTiered(t)
		f.upload(1, time.Now().UnixMilli(), 3, 4, 5)
		must.Succeed(t, f.store.Delete(t.Context(), "p/"+f.objects()[1].String()))
		f.set(func(c *storage.Config) { c.RetentionAge, c.RetentionBytes = time.Hour, int64(3*len(f.log[0])+1) })
		f.is("true", f.Tier(t.Context()) != nil)
		f.has("1 4 5 3")
	})
}

func TestLocalLookupNeedsNoStore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newTiered(t)
		f.upload(10, 30, 20)
		f.take() // the next file to be removed is an inherited one
		f.set(func(c *storage.Config) { c.Remote.LocalRetentionBytes = int64(3 * len(f.log[0])) })
		f.upload(25, 50, 40)
		f.has("0 3 6 6")
		f.take()
		f.store.Set(storeOutage)
		found, err := f.OffsetForTimestamp(t.Context(), 31, 6)
		f.is("4 <nil>", found.Offset, err)
		_, err = f.OffsetForTimestamp(t.Context(), 25, 6) // offset 1 comes first
		f.refuses(err, storage.ErrRemote)

		f.store.Set(nil)
		f.upload(60)
		f.store.Set(storeOutage)
		found, err = f.OffsetForTimestamp(t.Context(), 31, 7)
		f.is("4 <nil>", found.Offset, err)
		found, err = f.MaxTimestampOffset(t.Context(), 7)
		f.is("6 <nil>", found.Offset, err)
	})
}

func TestEvictionDoesNotRelyOnTheTimeIndex(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newTiered(t)
		f.upload(10, 30)
		must.Succeed(t, f.Handover(t.Context()))
		synctest.Wait()
		must.Succeed(t, f.dir().Remove("00000000000000000001.00000065.timeindex"))
		f.take()
		f.upload(40)
		found, err := f.OffsetForTimestamp(t.Context(), 20, 3)
		f.is("2 1 <nil>", f.Tiers().LocalStart, found.Offset, err)
	})
}

func TestLookupSurvivesOneFailedRequest(t *testing.T) {
	for failing := range int64(4) {
		for _, failure := range []error{errStoreDown, remote.ErrThrottled} {
			synctest.Test(t, func(t *testing.T) {
				f := newTiered(t)
				f.upload(10, 20, 30)
				var requests atomic.Int64
				f.store.Set(func(_ context.Context, op remotetest.Op) error {
					if !op.After && requests.Add(1) == failing+1 {
						return failure
					}
					return nil
				})
				found, err := f.OffsetForTimestamp(t.Context(), 15, 3)
				f.is("1 <nil> true", found.Offset, err, requests.Load() > failing)
			})
		}
	}
}
