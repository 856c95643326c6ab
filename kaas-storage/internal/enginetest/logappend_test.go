package enginetest_test

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

func keyValue(key string, value any) storage.Record {
	return storage.Record{Key: []byte(key), Value: fmt.Append(nil, value)}
}

func mustAppend(t *testing.T, log *storage.Log, records ...storage.Record) {
	t.Helper()
	_, err := log.Append(t.Context(), records...)
	must.Succeed(t, err)
}

func expectError(t *testing.T, err error, all ...error) {
	t.Helper()
	for _, want := range all {
		if !errors.Is(err, want) {
			t.Errorf("got %v, want %v", err, want)
		}
	}
}

func errorOf[T any](_ T, err error) error { return err }

func withRareSyncs() storage.LogOption {
	return storage.WithConfig(storage.Config{FlushMessages: 1000})
}

func TestAppendAtRefusesOtherOffsets(t *testing.T) {
	ctx, log := t.Context(), openLog(t, vfs.NewMem(0))
	must.Succeed(t, log.AppendAt(ctx, 0, keyValue("a", 0), keyValue("b", 1)))
	for offset, want := range map[int64]error{-1: storage.ErrOffsetOutOfRange, 0: storage.ErrConflict, 1: storage.ErrConflict, 3: storage.ErrConflict} {
		expectError(t, log.AppendAt(ctx, offset, keyValue("c", 2)), want)
	}
	if log.AppendAt(ctx, 2) == nil {
		t.Error("an append without records has succeeded")
	}
	must.Succeed(t, errors.Join(log.Trim(ctx, 2), log.AppendAt(ctx, 2, keyValue("c", 2)), log.Close(ctx)))
	expectError(t, log.AppendAt(ctx, 0, keyValue("d", 3)), storage.ErrClosed)
	expectError(t, log.Sync(ctx), storage.ErrClosed)
}

func TestConflictWaitsForTheWinner(t *testing.T) {
	for name, c := range map[string]struct {
		sync, want error
		end        int64
	}{
		"it succeeds": {nil, storage.ErrConflict, 1},
		"it fails":    {syscall.EIO, syscall.EIO, 0},
	} {
		inBubble(t, name, func(t *testing.T) {
			var slow atomic.Bool
			log := openLog(t, faultfs.NewFault(vfs.NewMem(0), func(op vfs.Op) error {
				if op.Kind == vfs.OpSync && slow.Swap(false) {
					time.Sleep(time.Second)
					return c.sync
				}
				return nil
			}))
			defer log.Close(t.Context())
			slow.Store(true)
			go log.AppendAt(t.Context(), 0, keyValue("winner", 0))
			synctest.Wait()
			expectError(t, log.AppendAt(t.Context(), 0, keyValue("loser", 0)), c.want)
			if _, end := log.Bounds(); end != c.end {
				t.Errorf("the log ends at %d", end)
			}
		})
	}
}

func TestOneOfRacingWritersGetsEachOffset(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk := faultfs.NewFault(vfs.NewMem(0), func(vfs.Op) error {
			runtime.Gosched()
			return nil
		})
		var winners sync.Map
		var writers sync.WaitGroup
		write := func(log *storage.Log, name string) {
			for range 40 {
				_, end := log.Bounds()
				if err := log.AppendAt(t.Context(), end, keyValue(name, end)); err == nil {
					if other, taken := winners.LoadOrStore(end, name); taken {
						t.Errorf("%s and %s both got offset %d", name, other, end)
					}
				} else if !errors.Is(err, storage.ErrConflict) {
					expectError(t, err, storage.ErrFenced)
					return
				}
			}
		}
		for epoch := range 20 {
			log := openLog(t, disk, withRareSyncs())
			defer log.Close(t.Context())
			for i := range 4 {
				writers.Go(func() { write(log, fmt.Sprint(epoch, "/", i)) })
			}
		}
		writers.Wait()
		log, won := openLog(t, disk), 0
		defer log.Close(t.Context())
		for offset, name := range winners.Range {
			won++
			if r, err := log.Get(t.Context(), offset.(int64)); err != nil || string(r.Key) != name {
				t.Errorf("offset %d of %s has %q: %v", offset, name, r.Key, err)
			}
		}
		if won < 20 {
			t.Errorf("only %d appends have succeeded", won)
		}
	})
}

func TestFencedLogAcknowledgesNothing(t *testing.T) {
	for name, call := range map[string]func(*storage.Log, context.Context) error{
		"Sync":     (*storage.Log).Sync,
		"Close":    (*storage.Log).Close,
		"AppendAt": func(log *storage.Log, ctx context.Context) error { return log.AppendAt(ctx, 1, keyValue("late", 1)) },
	} {
		inBubble(t, name, func(t *testing.T) {
			disk := vfs.NewMem(0)
			old := openLog(t, disk, withRareSyncs(), storage.WithLock(), storage.WithCompaction())
			defer old.Close(t.Context())
			mustAppend(t, old, keyValue("a", 0))
			next := openLog(t, disk)
			expectError(t, call(old, t.Context()), storage.ErrFenced)
			must.Succeed(t, errors.Join(next.AppendAt(t.Context(), 1, keyValue("b", 1)), next.Close(t.Context())))
		})
	}
}

func TestFencedLogReportsNoConflictWithItsStaleEnd(t *testing.T) {
	ctx, disk := t.Context(), vfs.NewMem(0)
	old := openLog(t, disk)
	defer old.Close(ctx)
	mustAppend(t, old, keyValue("a", 0))
	next := openLog(t, disk)
	defer next.Close(ctx)
	mustAppend(t, next, keyValue("b", 1))
	expectError(t, old.AppendAt(ctx, 2, keyValue("c", 2)), storage.ErrFenced)
}

// counterKey is the key of an offset in a log whose values are their offsets.
func counterKey(offset int64) string { return fmt.Sprint(offset % 3) }

// checkCounters requires such a log to reach an offset, and to have the last record of each key.
func checkCounters(ctx context.Context, disk vfs.FS, acknowledged int64) error {
	log, err := storage.OpenLog(ctx, disk, "data/orders", storage.WithLock())
	if err != nil {
		return err
	}
	defer log.Close(ctx)
	_, end := log.Bounds()
	if end < acknowledged {
		return fmt.Errorf("the log ends at %d, below %d", end, acknowledged)
	}
	for offset := max(end-3, 0); offset < end; offset++ {
		if r, err := log.Get(ctx, offset); err != nil || string(r.Value) != fmt.Sprint(offset) {
			return errors.Join(err, fmt.Errorf("offset %d has %q", offset, r.Value))
		}
	}
	return nil
}

func TestPowerCutsOfShortRuns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, disk := t.Context(), faultfs.NewCrash(64<<20)
		var acknowledged, calls atomic.Int64
		cut := func(where any) {
			for _, survive := range []faultfs.Choice{faultfs.SurviveNone, faultfs.SurviveAll, faultfs.SurviveSeeded(uint64(calls.Load()))} {
				least := acknowledged.Load()
				if err := checkCounters(ctx, disk.PowerCut(survive), least); err != nil {
					t.Errorf("power cut at %v: %v", where, err)
				}
			}
		}
		faulty := faultfs.NewFault(disk, func(op vfs.Op) error {
			if op.Kind.Mutating() && op.After && calls.Add(1)%int64(stride()) == 0 {
				cut(op)
			}
			return nil
		})
		for offset := range int64(19) { // enough for a compaction
			log := openLog(t, faulty, withRareSyncs(), storage.WithLock(), storage.WithCompaction(), storage.WithCheckpointInterval(time.Millisecond))
			if record := keyValue(counterKey(offset), offset); offset%2 == 0 {
				must.Succeed(t, log.AppendAt(ctx, offset, record))
			} else {
				must.Succeed(t, errors.Join(errorOf(log.Append(ctx, record)), log.Sync(ctx)))
			}
			acknowledged.Store(offset + 1)
			cut("an acknowledgement")
			time.Sleep(time.Duration(offset%3) * time.Millisecond)
			must.Succeed(t, log.Close(ctx))
		}
	})
}
