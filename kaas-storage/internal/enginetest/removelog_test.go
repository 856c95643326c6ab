package enginetest_test

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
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

// logToRemove returns an open log of three segments, with a lock file.
func logToRemove(t *testing.T, disk vfs.FS) *storage.Log {
	t.Helper()
	log := openLog(t, disk, storage.WithLock(), storage.WithConfig(storage.Config{SegmentBytes: 14}))
	t.Cleanup(func() { _ = log.Close(context.Background()) })
	for offset := range 3 {
		mustAppend(t, log, keyValue("old", offset))
	}
	return log
}

func expectRemoved(t *testing.T, disk vfs.FS) {
	t.Helper()
	expectLines(t, "names", namesIn(t, disk, "data"), nil)
}

func inLogDir(t *testing.T, disk vfs.FS, change func(vfs.Dir) error) {
	t.Helper()
	dir, err := disk.OpenDir("data/orders")
	must.Succeed(t, err)
	must.Succeed(t, errors.Join(change(dir), dir.Close()))
}

func TestRemoveLogFencesItsWriterAndFreesThePath(t *testing.T) {
	for name, open := range map[string]func(*testing.T) vfs.FS{
		"memory": func(*testing.T) vfs.FS { return vfs.NewMem(0) },
		"disk": func(t *testing.T) vfs.FS {
			disk, err := vfs.OS(t.TempDir())
			if err != nil {
				t.Skip(err)
			}
			t.Cleanup(func() { _ = disk.Close() })
			return disk
		},
	} {
		t.Run(name, func(t *testing.T) {
			ctx, disk := t.Context(), open(t)
			old := logToRemove(t, disk)
			must.Succeed(t, old.Snapshot(ctx, "monday"))
			for range 2 {
				must.Succeed(t, storage.RemoveLog(ctx, disk, "data/orders"))
				expectRemoved(t, disk)
			}
			next := openLog(t, disk, storage.WithLock())
			mustAppend(t, next, keyValue("new", "first"))
			expectError(t, errorOf(old.Append(ctx, keyValue("old", 3))), storage.ErrFenced)
			expectError(t, old.Close(ctx), storage.ErrFenced)
			must.Succeed(t, next.Close(ctx))
			expectLines(t, "new log", valuesOfLog(t, disk, "data/orders"), []string{"first"})
			expectLines(t, "snapshot", valuesOfLog(t, disk, "monday"), []string{"0", "1", "2"})
		})
	}
}

// The writer appends before one file call of the removal, and is fenced at some point.
func TestRemoveLogBesideAppends(t *testing.T) {
	for at, reached := int64(1), true; reached && !t.Failed(); at++ {
		synctest.Test(t, func(t *testing.T) {
			ctx, disk := t.Context(), vfs.NewMem(0)
			old := logToRemove(t, disk)
			var calls atomic.Int64
			must.Succeed(t, storage.RemoveLog(ctx, faultfs.NewFault(disk, func(op vfs.Op) error {
				if !op.After && calls.Add(1) == at {
					_, _ = old.Append(ctx, keyValue("old", 3))
					synctest.Wait()
				}
				return nil
			}), "data/orders"))
			reached = calls.Load() >= at
			if _, err := old.Append(ctx, keyValue("old", 4)); err == nil {
				t.Errorf("file call %d: the removed log acknowledges an append", at)
			}
			expectRemoved(t, disk)
		})
	}
}

func TestPowerCutLeavesARemovedLogWholeOrUnusable(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, disk := t.Context(), faultfs.NewCrash(0)
		logToRemove(t, disk)
		synctest.Wait()
		var cuts []*faultfs.Crash
		must.Succeed(t, storage.RemoveLog(ctx, faultfs.NewFault(disk, func(op vfs.Op) error {
			if op.After && op.Kind.Mutating() {
				for _, survive := range []faultfs.Choice{faultfs.SurviveNone, faultfs.SurviveAll, faultfs.SurviveSeeded(uint64(len(cuts)))} {
					cuts = append(cuts, disk.PowerCut(survive))
				}
			}
			return nil
		}), "data/orders"))
		expectRemoved(t, disk.PowerCut(faultfs.SurviveNone))
		outcomes := map[string]bool{}
		for _, cut := range cuts {
			outcomes[outcomeOfOpening(t, cut.PowerCut(faultfs.SurviveAll))] = true
			must.Succeed(t, storage.RemoveLog(ctx, cut, "data/orders"))
			expectRemoved(t, cut.PowerCut(faultfs.SurviveNone))
		}
		if got, want := fmt.Sprint(outcomes), "map[[0 1 2]:true []:true deleted:true]"; got != want {
			t.Errorf("outcomes are %s, want %s", got, want)
		}
	})
}

func outcomeOfOpening(t *testing.T, disk vfs.FS) string {
	t.Helper()
	log, err := storage.OpenLog(t.Context(), disk, "data/orders")
	if errors.Is(err, storage.ErrDeleted) {
		return "deleted"
	}
	must.Succeed(t, err)
	defer log.Close(t.Context())
	return fmt.Sprint(readAll(t, log.Partition(), 0))
}

func TestRemoveLogCanBeRepeatedAfterEachFailure(t *testing.T) {
	for at, reached := int64(1), true; reached && !t.Failed(); at++ {
		synctest.Test(t, func(t *testing.T) {
			ctx, disk := t.Context(), vfs.NewMem(0)
			logToRemove(t, disk)
			var calls atomic.Int64
			err := storage.RemoveLog(ctx, faultfs.NewFault(disk, func(op vfs.Op) error {
				if !op.After && calls.Add(1) == at {
					return syscall.EIO
				}
				return nil
			}), "data/orders")
			reached = calls.Load() >= at
			if err != nil {
				expectError(t, err, syscall.EIO)
				must.Succeed(t, storage.RemoveLog(ctx, disk, "data/orders"))
			}
			expectRemoved(t, disk)
		})
	}
}

func TestRemoveLogOnAFullDisk(t *testing.T) {
	for name, limits := range map[string]vfs.Limits{"bytes": {Bytes: 1}, "inodes": {Inodes: 1}, "quota": {Quota: 1}} {
		inBubble(t, name, func(t *testing.T) {
			ctx, disk := t.Context(), vfs.NewMem(0)
			old := logToRemove(t, disk)
			disk.SetLimits(limits)
			must.Succeed(t, storage.RemoveLog(ctx, disk, "data/orders"))
			expectRemoved(t, disk)
			disk.SetLimits(vfs.Limits{})
			expectError(t, errorOf(old.Append(ctx, keyValue("old", 3))), storage.ErrFenced)
		})
	}
}

// A removal hangs and is abandoned. It wakes up after another has succeeded, and the path is in use.
func TestAbandonedRemovalSparesTheNextLog(t *testing.T) {
	for at, reached := int64(1), true; reached && !t.Failed(); at++ {
		synctest.Test(t, func(t *testing.T) {
			disk, recovered := vfs.NewMem(0), make(chan struct{})
			must.Succeed(t, logToRemove(t, disk).Close(t.Context()))
			var calls atomic.Int64
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			err := storage.RemoveLog(ctx, faultfs.NewFault(disk, func(op vfs.Op) error {
				if !op.After && calls.Add(1) == at {
					<-recovered
				}
				return nil
			}), "data/orders")
			reached = err != nil
			must.Succeed(t, storage.RemoveLog(t.Context(), disk, "data/orders"))
			next := openLog(t, disk)
			close(recovered)
			synctest.Wait()
			mustAppend(t, next, keyValue("new", "first"))
			must.Succeed(t, next.Close(t.Context()))
			expectLines(t, "new log", valuesOfLog(t, disk, "data/orders"), []string{"first"})
		})
	}
}

func TestRemoveLogTakesWhatCrashesAndDamageLeave(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk := vfs.NewMem(0)
		must.Succeed(t, logToRemove(t, disk).Close(t.Context()))
		inLogDir(t, disk, func(dir vfs.Dir) error {
			const saved = "00000000000000000000.00000001.log.70.saved"
			err := dir.Mkdir(".kaas-probe.abc")
			for _, name := range []string{"manifest.000000ff", ".manifest.00000002.ABC.tmp", saved, "." + saved + ".ABC.tmp"} {
				err = errors.Join(err, vfs.WriteFileAtomic(dir, name, []byte("damage")))
			}
			return err
		})
		must.Succeed(t, storage.RemoveLog(t.Context(), disk, "data/orders"))
		expectRemoved(t, disk)
		must.Succeed(t, storage.RemoveLog(t.Context(), disk, "no/such/log"))
	})
}

func TestRefusedRemovalChangesNothing(t *testing.T) {
	file := func(name string) func(vfs.Dir) error {
		return func(dir vfs.Dir) error { return vfs.WriteFileAtomic(dir, name, nil) }
	}
	for name, test := range map[string]struct {
		path string
		add  func(vfs.Dir) error
		want error
	}{
		"user's file":   {"data/orders", file("notes.saved"), vfs.ErrNotEmpty},
		"user's log":    {"data/orders", file("debug.log"), vfs.ErrNotEmpty},
		"nested log":    {"data/orders", func(dir vfs.Dir) error { return dir.Mkdir("returns") }, vfs.ErrNotEmpty},
		"parent":        {"data", nil, vfs.ErrNotEmpty},
		"file":          {"data/orders/notes", file("notes"), syscall.ENOTDIR},
		"root":          {".", nil, vfs.ErrName},
		"empty path":    {"", nil, vfs.ErrName},
		"absolute path": {"/data/orders", nil, vfs.ErrName},
		"path upwards":  {"data/x/../orders", nil, vfs.ErrName},
	} {
		inBubble(t, name, func(t *testing.T) {
			disk := vfs.NewMem(0)
			log := logToRemove(t, disk)
			if test.add != nil {
				inLogDir(t, disk, test.add)
			}
			synctest.Wait()
			before := namesIn(t, disk, "data/orders")
			expectError(t, storage.RemoveLog(t.Context(), disk, test.path), test.want)
			expectLines(t, "names", namesIn(t, disk, "data/orders"), before)
			mustAppend(t, log, keyValue("old", 3))
		})
	}
}

func TestRemoveLogNeedsALogWithoutAJournal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, disk := t.Context(), vfs.NewMem(0)
		volume, err := storage.OpenVolume(disk, storage.VolumeOptions{})
		must.Succeed(t, err)
		engine, err := storage.NewEngine(alwaysJournaled)
		must.Succeed(t, err)
		defer engine.Close()
		log, err := engine.OpenLog(ctx, volume, "data/orders", storage.WithJournal())
		must.Succeed(t, err)
		mustAppend(t, log, keyValue("old", 0))
		if err := storage.RemoveLog(ctx, disk, "data/orders"); err == nil {
			t.Fatal("a log that is bound to a journal was removed")
		}
		mustAppend(t, log, keyValue("old", 1))
		must.Succeed(t, log.Close(ctx))
		must.Succeed(t, storage.RemoveLog(ctx, disk, "data/orders"))
		expectError(t, errorOf(storage.OpenReader(disk, "data/orders")), fs.ErrNotExist)
	})
}
