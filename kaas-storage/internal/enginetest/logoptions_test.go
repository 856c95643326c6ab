package enginetest_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

func TestGetReadsOneBatch(t *testing.T) {
	var read atomic.Int64
	log := openLog(t, faultfs.NewFault(vfs.NewMem(0), func(op vfs.Op) error {
		if op.Kind == vfs.OpReadAt && op.After {
			read.Add(op.Size)
		}
		return nil
	}))
	defer log.Close(t.Context())
	for i := range 300 {
		mustAppend(t, log, keyValue("large", strings.Repeat("x", 1000)), keyValue("small", i))
	}
	must.Succeed(t, log.Trim(t.Context(), 3))
	read.Store(0)
	if r, err := log.Get(t.Context(), 11); err != nil || r.Offset != 11 || string(r.Value) != "5" || read.Load() > 32<<10 {
		t.Errorf("got %+v after reading %d bytes: %v", r, read.Load(), err)
	}
	for _, offset := range []int64{-1, 2, 600, 601} {
		expectError(t, errorOf(log.Get(t.Context(), offset)), storage.ErrOffsetOutOfRange)
	}
}

func TestReaderBeginsWithOneBatch(t *testing.T) {
	var bytes, calls atomic.Int64
	disk := faultfs.NewFault(vfs.NewMem(0), func(op vfs.Op) error {
		if op.Kind == vfs.OpReadAt && op.After {
			bytes.Add(op.Size)
			calls.Add(1)
		}
		return nil
	})
	log := openLog(t, disk)
	for range 1000 {
		mustAppend(t, log, keyValue("k", strings.Repeat("x", 1000)))
	}
	must.Succeed(t, log.Close(t.Context()))
	reader, err := storage.OpenReader(disk, "data/orders")
	must.Succeed(t, err)
	bytes.Store(0)
	for r, err := range reader.Read(t.Context(), 11) {
		if err != nil || r.Offset != 11 || bytes.Load() > 32<<10 {
			t.Errorf("got offset %d after reading %d bytes: %v", r.Offset, bytes.Load(), err)
		}
		break
	}
	calls.Store(0)
	if must.Succeed(t, lastError(reader.Read(t.Context(), 0))); calls.Load() > 16 {
		t.Errorf("1 MB has taken %d reads", calls.Load())
	}
}

func TestCloseCompacts(t *testing.T) {
	for name, c := range map[string]struct{ runs, records, size int }{
		"many segments": {runs: 100, records: 1},
		"dirty ratio":   {runs: 1, records: 12, size: 512 << 10},
	} {
		inBubble(t, name, func(t *testing.T) {
			disk := vfs.NewMem(0)
			for range c.runs {
				log := openLog(t, disk, storage.WithCompaction())
				for range c.records {
					mustAppend(t, log, storage.Record{Key: []byte("k"), Value: make([]byte, c.size)})
				}
				must.Succeed(t, log.Close(t.Context()))
			}
			dir, err := disk.OpenDir("data/orders")
			must.Succeed(t, err)
			if files, err := dir.List(); err != nil || len(files) > 20 || usedBytes(t, disk) > 6<<20 {
				t.Errorf("%d files of %d bytes remain: %v", len(files), usedBytes(t, disk), err)
			}
			log := openLog(t, disk)
			defer log.Close(t.Context())
			expectError(t, errorOf(log.Get(t.Context(), 0)), storage.ErrNoRecord)
			must.Succeed(t, errorOf(log.Get(t.Context(), int64(c.runs*c.records-1))))
		})
	}
}

// takeTurns runs concurrent writers that each append one record.
func takeTurns(t *testing.T, disk vfs.FS, count int64) {
	var writers sync.WaitGroup
	for range count {
		writers.Go(func() {
			log, err := storage.OpenLog(t.Context(), disk, "data/orders", storage.WithLock())
			if err == nil {
				_, end := log.Bounds()
				err = errors.Join(log.AppendAt(t.Context(), end, keyValue(counterKey(end), end)), log.Close(t.Context()))
			}
			expectError(t, err, nil)
		})
	}
	writers.Wait()
	must.Succeed(t, checkCounters(t.Context(), disk, count))
}

func TestLockOfConcurrentWriters(t *testing.T) {
	inBubble(t, "all succeed", func(t *testing.T) { takeTurns(t, vfs.NewMem(0), 40) })
	inBubble(t, "the wait ends with its context", func(t *testing.T) {
		disk := vfs.NewMem(0)
		holder := openLog(t, disk, storage.WithLock())
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		expectError(t, errorOf(storage.OpenLog(ctx, disk, "data/orders", storage.WithLock())), storage.ErrLocked, context.DeadlineExceeded)
		mustAppend(t, holder, keyValue(counterKey(0), 0))
		expectError(t, holder.Close(ctx), context.DeadlineExceeded)
		takeTurns(t, disk, 1)
	})
	inBubble(t, "a failed open unlocks", func(t *testing.T) {
		disk, failure := vfs.NewMem(0), errors.New("injected")
		faulty := faultfs.NewFault(disk, func(op vfs.Op) error { return map[vfs.OpKind]error{vfs.OpOpenClaim: failure}[op.Kind] })
		expectError(t, errorOf(storage.OpenLog(t.Context(), faulty, "data/orders", storage.WithLock())), failure)
		takeTurns(t, disk, 1)
	})
}

func TestReaderKeepsUpWhileTheWriterIsSteady(t *testing.T) {
	for name, c := range map[string]struct {
		interval    time.Duration
		least, most int64 // of the records that are hidden at the worst time
	}{
		"default": {0, 4, 5},
		"short":   {10 * time.Millisecond, 0, 0},
		"none":    {-1, 20, 20},
	} {
		inBubble(t, name, func(t *testing.T) {
			disk := vfs.NewMem(0)
			log := openLog(t, disk, storage.WithCheckpointInterval(c.interval))
			defer log.Close(t.Context())
			next, hidden := followFrom(t, disk, 0), int64(0)
			for offset := range int64(20) {
				mustAppend(t, log, keyValue("k", offset))
				time.Sleep(1100 * time.Millisecond)
				hidden = max(hidden, offset+1-next.Load())
			}
			if hidden < c.least || hidden > c.most {
				t.Errorf("up to %d records were hidden", hidden)
			}
		})
	}
}

// followFrom requires consecutive records until the test ends. It returns the next offset.
func followFrom(t *testing.T, disk vfs.FS, from int64) *atomic.Int64 {
	reader, err := storage.OpenReader(disk, "data/orders")
	must.Succeed(t, err)
	var next atomic.Int64
	next.Store(from)
	var following sync.WaitGroup
	t.Cleanup(following.Wait)
	following.Go(func() {
		for r, err := range reader.Follow(t.Context(), from, 0) {
			if err != nil {
				expectError(t, err, context.Canceled)
			} else if want := next.Add(1) - 1; string(r.Value) != fmt.Sprint(want) {
				t.Errorf("got %s instead of %d", r.Value, want)
			}
		}
	})
	return &next
}

func TestFollowerGetsTheTailOfACrashedWriter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk := vfs.NewMem(0)
		log := openLog(t, disk)
		next := followFrom(t, disk, 1) // above the end
		mustAppend(t, log, keyValue("k", 0), keyValue("k", 1))
		ended, cancel := context.WithCancel(t.Context())
		cancel()
		if err := log.Close(ended); err == nil || !strings.Contains(err.Error(), "context.WithoutCancel") {
			t.Errorf("the error names no remedy: %v", err)
		}
		defer openLog(t, disk, storage.WithCheckpointInterval(10*time.Millisecond)).Close(t.Context())
		if time.Sleep(200 * time.Millisecond); next.Load() != 2 {
			t.Errorf("the follower is at offset %d", next.Load())
		}
	})
}

func TestFollowerEnds(t *testing.T) {
	disk := vfs.NewMem(0)
	log := openLog(t, disk)
	mustAppend(t, log, keyValue("k", 0), keyValue("k", 1))
	must.Succeed(t, errors.Join(log.Trim(t.Context(), 1), log.Close(t.Context())))
	reader, err := storage.OpenReader(disk, "data/orders")
	must.Succeed(t, err)
	expectError(t, lastError(reader.Follow(t.Context(), 0, 0)), storage.ErrOffsetOutOfRange)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	for range reader.Follow(ctx, 1, 0) {
		cancel()
		break // a yield after this would panic
	}
	must.Succeed(t, reader.Close())
	expectError(t, lastError(reader.Follow(t.Context(), 1, 0)), storage.ErrClosed)
}

func TestIdleLogMakesNoCheckpoints(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var manifests atomic.Int64
		log := openLog(t, faultfs.NewFault(vfs.NewMem(0), func(op vfs.Op) error {
			if op.Kind == vfs.OpRename && op.After {
				manifests.Add(1)
			}
			return nil
		}), storage.WithCheckpointInterval(time.Second))
		defer log.Close(t.Context())
		manifests.Store(0)
		mustAppend(t, log, keyValue("k", 0))
		if time.Sleep(time.Minute); manifests.Load() != 1 {
			t.Errorf("%d manifests were written", manifests.Load())
		}
	})
}
