package volume

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const testVolumeBytes = 64 << 20

// entrance waits in one queue of a volume, for work on so many bytes.
type entrance func(ctx context.Context, v *Volume, bytes int64) (leave func(), err error)

func enterCopy(ctx context.Context, v *Volume, bytes int64) (leave func(), err error) {
	if err := v.Enter(ctx); err != nil {
		return nil, err
	}
	if err := v.EnterCopy(ctx, bytes); err != nil {
		v.Leave()
		return nil, err
	}
	return func() {
		v.LeaveCopy(bytes, true)
		v.Leave()
	}, nil
}

func newSmallVolume(t *testing.T, permits int) *Volume {
	v := New(vfs.NewMem(testVolumeBytes), "v", permits)
	if _, err := v.Measure(); err != nil {
		t.Fatal(err)
	}
	return v
}

func TestNoQueueLetsLaterWorkPass(t *testing.T) {
	for name, c := range map[string]struct {
		permits int
		enter   entrance
	}{
		"permits": {4, func(ctx context.Context, v *Volume, _ int64) (func(), error) { return v.Leave, v.Enter(ctx) }},
		"slow work": {4, func(ctx context.Context, v *Volume, _ int64) (func(), error) {
			return enterOne(ctx, v.SlowWork)
		}},
		"lookups": {4, func(ctx context.Context, v *Volume, _ int64) (func(), error) { return v.EnterLookup(ctx) }},
		"copies":  {defaultPermits, enterCopy},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				v := newSmallVolume(t, c.permits)
				// The largest copy needs more than a quarter of the space, so it runs alone.
				sizes := []int64{1 << 20, 2 << 20, 1 << 20, 4 << 20, testVolumeBytes / 2, 3 << 20, 1 << 20}
				admitted := make([]time.Time, 50)
				var work sync.WaitGroup
				for i := range admitted {
					work.Go(func() {
						bytes := sizes[i%len(sizes)]
						leave, err := c.enter(t.Context(), v, bytes)
						if err != nil {
							t.Error(err)
							return
						}
						admitted[i] = time.Now()
						time.Sleep(time.Duration(bytes) * time.Microsecond)
						leave()
					})
					time.Sleep(time.Millisecond)
				}
				work.Wait()
				if !slices.IsSortedFunc(admitted, time.Time.Compare) {
					t.Error("the work has not begun in arrival order")
				}
			})
		})
	}
}

func TestCanceledCopyLeavesTheQueueAndKeepsItsPermit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		v := newSmallVolume(t, defaultPermits)
		leave, err := enterCopy(t.Context(), v, 1<<20)
		if err != nil {
			t.Fatal(err)
		}
		var waiting sync.WaitGroup
		for _, timeout := range []time.Duration{2 * time.Second, time.Second} {
			waiting.Go(func() {
				ctx, cancel := context.WithTimeout(t.Context(), timeout)
				defer cancel()
				if _, err := enterCopy(ctx, v, testVolumeBytes/2); !errors.Is(err, context.DeadlineExceeded) {
					t.Errorf("got %v", err)
				}
			})
			synctest.Wait()
		}
		if len(v.Permits) != 1 {
			t.Errorf("%d permits are taken while two of three copies wait", len(v.Permits))
		}
		waiting.Wait()
		leaveNext, err := enterCopy(t.Context(), v, 1<<20)
		if err != nil {
			t.Fatal(err)
		}
		leave()
		leaveNext()
		if len(v.Permits) != 0 || v.copies.bytes != 0 {
			t.Errorf("%d permits and %d bytes stay taken", len(v.Permits), v.copies.bytes)
		}
	})
}
