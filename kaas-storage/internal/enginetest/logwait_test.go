package enginetest_test

import (
	"context"
	"errors"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

// startWait returns once the call waits or has ended.
func startWait(ctx context.Context, log *storage.Log, offset int64) <-chan error {
	result := make(chan error, 1)
	go func() { result <- log.Wait(ctx, offset) }()
	synctest.Wait()
	return result
}

func TestWaitReturnsWithItsRecord(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, log := t.Context(), openLog(t, vfs.NewMem(0))
		defer log.Close(ctx)
		result := startWait(ctx, log, 2)
		for offset := range 3 {
			if len(result) > 0 {
				t.Fatalf("Wait has returned before offset %d: %v", offset, <-result)
			}
			mustAppend(t, log, keyValue("k", offset))
			synctest.Wait()
		}
		must.Succeed(t, errors.Join(<-result, errorOf(log.Get(ctx, 2))))
		must.Succeed(t, errors.Join(log.Trim(ctx, 2), log.Wait(ctx, 0), log.Wait(ctx, 2)))
		expectError(t, log.Wait(ctx, -1), storage.ErrOffsetOutOfRange)
	})
}

func TestWaitEndsWithoutItsRecord(t *testing.T) {
	type scene struct {
		disk   vfs.FS
		log    *storage.Log
		cancel context.CancelFunc
		broken atomic.Bool
	}
	for name, test := range map[string]struct {
		end  func(*testing.T, *scene)
		want error
	}{
		"context": {func(_ *testing.T, s *scene) { s.cancel() }, context.Canceled},
		"Close":   {func(t *testing.T, s *scene) { must.Succeed(t, s.log.Close(t.Context())) }, storage.ErrClosed},
		"fenced append": {func(t *testing.T, s *scene) {
			must.Succeed(t, openLog(t, s.disk).Close(t.Context()))
			expectError(t, errorOf(s.log.Append(t.Context(), keyValue("k", 1))), storage.ErrFenced)
		}, storage.ErrFenced},
		"failed sync": {func(t *testing.T, s *scene) {
			s.broken.Store(true)
			expectError(t, errorOf(s.log.Append(t.Context(), keyValue("k", 1))), syscall.EIO)
		}, syscall.EIO},
	} {
		inBubble(t, name, func(t *testing.T) {
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			s := &scene{cancel: cancel}
			s.disk = faultfs.NewFault(vfs.NewMem(0), func(op vfs.Op) error {
				if s.broken.Load() && op.Kind == vfs.OpSync {
					return syscall.EIO
				}
				return nil
			})
			s.log = openLog(t, s.disk)
			defer s.log.Close(t.Context())
			mustAppend(t, s.log, keyValue("k", 0))
			earlier := startWait(ctx, s.log, 1)
			test.end(t, s)
			expectError(t, <-earlier, test.want)
			expectError(t, s.log.Wait(ctx, 1), test.want)
		})
	}
}

func TestAwaitedRecordsSurviveAPowerCut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const records = 5
		ctx, disk := t.Context(), faultfs.NewCrash(0)
		// Each file call first lets Wait return, if it ever would at that point.
		var armed atomic.Bool
		step := make(chan struct{})
		log := openLog(t, faultfs.NewFault(disk, func(vfs.Op) error {
			if armed.Load() {
				<-step
			}
			return nil
		}))
		defer log.Close(ctx)
		armed.Store(true)
		defer close(step)
		for offset := range int64(records) {
			result := startWait(ctx, log, offset)
			go func() { _, _ = log.Append(ctx, keyValue(counterKey(offset), offset)) }()
			for synctest.Wait(); len(result) == 0; synctest.Wait() {
				step <- struct{}{}
			}
			must.Succeed(t, errors.Join(<-result, checkCounters(ctx, disk.PowerCut(faultfs.SurviveNone), offset+1)))
		}
	})
}
