package enginetest_test

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// A leader that lost a partition while it was idle learns it from the first file that is to be
// opened, as from a claim check.
func TestIdleOwnerIsFencedWhenItOpensAFile(t *testing.T) {
	for name, use := range map[string]func(p *storage.Partition) error{
		"read": func(p *storage.Partition) error {
			_, err := p.Read(0, storage.ReadOptions{MaxBytes: 100})
			return err
		},
		"append": func(p *storage.Partition) error {
			ticket, err := p.Append(records(t, "a", 1, 1), storage.AppendOptions{})
			if err != nil {
				return err
			}
			return ticket.WaitDurable(context.Background())
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				b := newBench(t, newFaulty(16<<20), storage.Options{RetentionInterval: -1})
				var ended atomic.Pointer[error]
				old := b.takeWith(&ended)
				appendDurable(t, old, records(t, "a", 1, 1))
				time.Sleep(time.Minute)
				next := b.take()
				if err := use(old); !errors.Is(err, storage.ErrFenced) {
					t.Errorf("%s: %v, want %v", name, err, storage.ErrFenced)
				}
				synctest.Wait() // those who wait are told before Ended is called
				if reason := ended.Load(); reason == nil || !errors.Is(*reason, storage.ErrFenced) {
					t.Errorf("the leadership has not ended by a fence: %v", old.Err())
				}
				appendDurable(t, next, records(t, "b", 1, 1))
			})
		})
	}
}

// An owner that is frozen before it opens a file anew may find that the next one has removed it.
// That is a fence, and no fault of the volume.
func TestOwnerWhoseFileIsGoneIsFenced(t *testing.T) {
	for _, gone := range []error{fs.ErrNotExist, syscall.ESTALE} {
		synctest.Test(t, func(t *testing.T) {
			f := newFaulty(16 << 20)
			b := newBench(t, f, storage.Options{RetentionInterval: -1})
			old := b.take()
			appendDurable(t, old, records(t, "a", 1, 1))
			time.Sleep(time.Minute)
			frozen := false
			f.set(func(op vfs.Op) error {
				if frozen || op.Kind != vfs.OpOpenWrite {
					return nil
				}
				frozen = true
				b.take()
				return gone
			})
			ticket, err := old.Append(records(t, "b", 1, 1), storage.AppendOptions{})
			must.Succeed(t, err)
			if err := ticket.WaitDurable(t.Context()); !errors.Is(err, storage.ErrFenced) {
				t.Errorf("append: %v, want %v", err, storage.ErrFenced)
			}
		})
	}
}

// An idle partition finds its directory by its claim: another directory that has got its name
// meanwhile gets nothing of it.
func TestIdlePartitionFollowsItsDirectory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBench(t, newFaulty(16<<20), storage.Options{RetentionInterval: -1})
		p := b.take()
		appendDurable(t, p, records(t, "a", 1, 1))
		time.Sleep(time.Minute)
		root, err := b.fs.OpenDir(".")
		must.Succeed(t, err)
		defer root.Close()
		must.Succeed(t, root.Rename("p", "moved"))
		must.Succeed(t, root.Mkdir("p"))
		_, err = p.DeleteRecords(context.Background(), -1)
		must.Succeed(t, err)
		appendDurable(t, p, records(t, "b", 1, 1))
		if names := b.names(); len(names) != 0 {
			t.Errorf("%v in the directory that took the name", names)
		}
		readAll(t, p, 1)
	})
}

// Takeovers that come faster than the garbage of earlier owners goes do not keep their directories
// open for it.
func TestTakeoversCloseTheirDirectory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const partitions = 20
		f := newFaulty(16 << 20)
		var open handleCount
		var most atomic.Int64
		var waiting atomic.Int64 // takeovers that have not begun, whose directories the test has opened
		waiting.Store(partitions)
		f.set(func(op vfs.Op) error {
			switch op.Kind {
			case vfs.OpRemove:
				most.Store(max(most.Load(), open.dirs.Load()-waiting.Load()))
			case vfs.OpOpenClaim:
				if op.After && strings.HasPrefix(op.Path, "p") {
					waiting.Add(-1)
				}
				time.Sleep(time.Second) // meanwhile all the others come to wait for the permit
			}
			return open.hook(op)
		})
		engine, err := storage.NewEngine(storage.Options{RetentionInterval: -1})
		must.Succeed(t, err)
		volume, err := storage.OpenVolume(f, storage.VolumeOptions{ClusterID: "c", ID: "v", Slots: 1})
		must.Succeed(t, err)
		var successors sync.WaitGroup
		for i := range partitions {
			path := fmt.Sprint("p", i)
			must.Succeed(t, f.MkdirAll(path))
			dir, err := f.OpenDir(path)
			must.Succeed(t, err)
			must.Succeed(t, storage.InitPartition(dir, 0))
			successors.Go(func() {
				_, err := engine.Take(context.Background(), dir, storage.TakeOptions{Label: path, Volume: volume, Config: storage.DefaultConfig()})
				if err != nil {
					t.Error(err)
				}
			})
		}
		successors.Wait()
		synctest.Wait()
		if n := most.Load(); n < 1 || n > 2 { // the one before may still be closing its own
			t.Errorf("%d directories are open while one permit is free to remove a file, of %d partitions", n, partitions)
		}
		must.Succeed(t, engine.Close())
	})
}

// The files of any number of segments go at once. A concurrent commit does not wait for a
// permit of the volume behind them.
func TestRemovalsLeavePermitsToCommits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFaulty(16 << 20)
		b := newBench(t, f, storage.Options{RetentionInterval: -1})
		b.config.SegmentBytes = 1
		p := b.take()
		const segments = 200
		for i := range segments {
			appendDurable(t, p, stamped(t, int64(i)))
		}
		synctest.Wait() // what the takeover left has gone
		release := make(chan struct{})
		var removing, removed atomic.Int32
		f.set(func(op vfs.Op) error {
			if op.Kind == vfs.OpRemove && !op.After {
				removing.Add(1)
				<-release
				removed.Add(1)
			}
			return nil
		})
		_, err := p.DeleteRecords(t.Context(), segments)
		must.Succeed(t, err)
		synctest.Wait()
		if now := removing.Load(); now != 1 {
			t.Errorf("%d files are being removed at a time", now)
		}
		appendDurable(t, p, stamped(t, 1000))
		close(release)
		synctest.Wait()
		if all := removed.Load(); all < segments {
			t.Errorf("%d files were removed of %d segments", all, segments)
		}
	})
}
