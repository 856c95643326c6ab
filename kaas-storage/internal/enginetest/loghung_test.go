package enginetest_test

import (
	"context"
	"errors"
	"iter"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

func lastError(records iter.Seq2[storage.Record, error]) (err error) {
	for _, err = range records {
	}
	return err
}

// hungScene has a log with an unsynced record, which Close will compact.
type hungScene struct {
	disk   vfs.FS
	log    *storage.Log
	reader *storage.Reader
	engine *storage.Engine
	volume *storage.Volume
	opened *storage.Log
}

// hangAt hangs the file system from one of the file calls of call on. It reports whether that one came.
func hangAt(t *testing.T, n int64, call func(context.Context, *hungScene) error) bool {
	var left atomic.Int64
	left.Store(1 << 40)
	recovered := make(chan struct{})
	s := &hungScene{disk: faultfs.NewFault(vfs.NewMem(0), func(op vfs.Op) error {
		if !op.After && left.Add(-1) < 0 {
			<-recovered
		}
		return nil
	})}
	s.log = openLog(t, s.disk, storage.WithConfig(storage.Config{FlushMessages: 1000, SegmentBytes: 14}), storage.WithCompaction(), storage.WithLock())
	for range 3 {
		mustAppend(t, s.log, keyValue("k", 0))
	}
	must.Succeed(t, s.log.Trim(t.Context(), 1)) // its checkpoint shows the records to the reader
	mustAppend(t, s.log, keyValue("k", 0))
	var errs [3]error
	s.reader, errs[0] = storage.OpenReader(s.disk, "data/orders")
	s.engine, errs[1] = storage.NewEngine(storage.Options{})
	s.volume, errs[2] = storage.OpenVolume(s.disk, storage.VolumeOptions{})
	must.Succeed(t, errors.Join(errs[:]...))
	synctest.Wait()

	left.Store(n)
	const timeout = 150 * time.Millisecond
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	result := make(chan error, 1)
	go func() { result <- call(ctx, s) }()
	select {
	case err := <-result:
		if err != nil && !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("file call %d hangs: %v", n, err)
		}
		close(result)
	case <-time.After(timeout + 1100*time.Millisecond):
		t.Errorf("file call %d hangs, and the call does not return", n)
	}
	hung := left.Load() < 0
	close(recovered)
	if <-result; s.opened != nil {
		s.opened.Close(t.Context())
	}
	s.log.Close(t.Context())
	must.Succeed(t, s.engine.Close())
	return hung
}

func TestCallsEndWithTheirContextWhileTheMountHangs(t *testing.T) {
	type scene = *hungScene
	for name, call := range map[string]func(context.Context, scene) error{
		"OpenLog": func(ctx context.Context, s scene) (err error) {
			s.opened, err = storage.OpenLog(ctx, s.disk, "data/orders", storage.WithRetention(time.Hour, 1))
			return err
		},
		"WithLock": func(ctx context.Context, s scene) (err error) {
			s.opened, err = storage.OpenLog(ctx, s.disk, "new", storage.WithLock())
			return err
		},
		"WithJournal": func(ctx context.Context, s scene) (err error) {
			s.opened, err = s.engine.OpenLog(ctx, s.volume, "new", storage.WithJournal())
			return err
		},
		"Wait": func(ctx context.Context, s scene) error {
			go func() { _, _ = s.log.Append(ctx, keyValue("k", 0)) }()
			return s.log.Wait(ctx, 4)
		},
		"OffsetAt":      func(ctx context.Context, s scene) error { return errorOf(s.log.OffsetAt(ctx, time.Time{})) },
		"RemoveLog":     func(ctx context.Context, s scene) error { return storage.RemoveLog(ctx, s.disk, "data/orders") },
		"Append":        func(ctx context.Context, s scene) error { return errorOf(s.log.Append(ctx, keyValue("k", 0))) },
		"AppendAt":      func(ctx context.Context, s scene) error { return s.log.AppendAt(ctx, 4, keyValue("k", 0)) },
		"Sync":          func(ctx context.Context, s scene) error { return s.log.Sync(ctx) },
		"Get":           func(ctx context.Context, s scene) error { return errorOf(s.log.Get(ctx, 1)) },
		"ReadContext":   func(ctx context.Context, s scene) error { return lastError(s.log.ReadContext(ctx, 1)) },
		"Follow":        func(ctx context.Context, s scene) error { return lastError(s.log.Follow(ctx, 1)) },
		"Trim":          func(ctx context.Context, s scene) error { return s.log.Trim(ctx, 3) },
		"Snapshot":      func(ctx context.Context, s scene) error { return s.log.Snapshot(ctx, "snapshots/a") },
		"Close":         func(ctx context.Context, s scene) error { return s.log.Close(ctx) },
		"Reader.Read":   func(ctx context.Context, s scene) error { return lastError(s.reader.Read(ctx, 1)) },
		"Reader.Follow": func(ctx context.Context, s scene) error { return lastError(s.reader.Follow(ctx, 1, 0)) },
	} {
		inBubble(t, name, func(t *testing.T) {
			n := int64(0)
			for hangAt(t, n, call) && !t.Failed() {
				n += int64(stride())
			}
			if n == 0 {
				t.Error("no file call was abandoned")
			}
		})
	}
}
