package snapshots_test

import (
	"errors"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/snapshots"
	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

// successors are what the next controller may do first.
var successors = map[string]func(*testing.T, snapshots.Roots) error{
	"sweep":                  func(t *testing.T, roots snapshots.Roots) error { return roots.Sweep(t.Context(), "") },
	"sweep without a volume": func(t *testing.T, roots snapshots.Roots) error { return roots[:1].Sweep(t.Context(), "") },
	"fence":                  func(_ *testing.T, roots snapshots.Roots) error { return roots.Fence("") },
	"another snapshot": func(t *testing.T, roots snapshots.Roots) error {
		create(t, roots, "other")
		return roots.Remove(t.Context(), "other")
	},
}

func requireOneOf(t *testing.T, disk vfs.FS, ids ...string) string {
	t.Helper()
	must.Succeed(t, rootsOn(t, disk).Sweep(t.Context(), ""))
	left := requireWhole(t, disk)
	if len(left) != 1 || !slices.Contains(ids, left[0]) {
		t.Fatalf("%v are left of %v", left, ids)
	}
	return left[0]
}

// cutAtEachCall runs work, and returns what a power cut after each of its changes may leave.
func cutAtEachCall(t *testing.T, crash *faultfs.Crash, work func(snapshots.Roots) error) (cuts []vfs.FS) {
	t.Helper()
	var mutex sync.Mutex // directories are removed in parallel
	must.Succeed(t, work(rootsOn(t, faultfs.NewFault(crash, func(op vfs.Op) error {
		mutex.Lock()
		defer mutex.Unlock()
		if op.After && (op.Kind.Mutating() || op.Kind == vfs.OpSyncDir) {
			cuts = append(cuts, crash.PowerCut(faultfs.SurviveNone), crash.PowerCut(faultfs.SurviveAll), crash.PowerCut(faultfs.SurviveSeeded(uint64(len(cuts)))))
		}
		return nil
	}))))
	return cuts
}

func TestACrashDuringAReplacementLeavesOneSnapshot(t *testing.T) {
	for name, next := range successors {
		t.Run(name, func(t *testing.T) {
			crash := faultfs.NewCrash(0)
			roots := rootsOn(t, crash)
			first, second := create(t, roots, "nightly"), attempt(t, roots, "nightly")
			seen := map[string]bool{}
			for _, cut := range cutAtEachCall(t, crash, func(r snapshots.Roots) error { return r.Publish(second, true) }) {
				must.Succeed(t, next(t, rootsOn(t, cut)))
				seen[requireOneOf(t, cut, first.ID, second.ID)] = true
			}
			if len(seen) != 2 {
				t.Errorf("the cuts left only %v", seen)
			}
		})
	}
}

// interrupted is a replacement that has stopped right after the old snapshot was retired on the first root.
func interrupted(t *testing.T, disk vfs.FS) snapshots.Inventory {
	t.Helper()
	roots := rootsOn(t, disk)
	create(t, roots, "nightly")
	second := attempt(t, roots, "nightly")
	roots[1].Claim = func() error { return storage.ErrFenced }
	if err := roots.Publish(second, true); !errors.Is(err, storage.ErrFenced) {
		t.Fatalf("the replacement has ended with %v", err)
	}
	return second
}

func TestASecondCrashLeavesTheReplacement(t *testing.T) {
	crash := faultfs.NewCrash(0)
	second := interrupted(t, crash)
	for _, cut := range cutAtEachCall(t, crash, func(r snapshots.Roots) error { return r.Sweep(t.Context(), "") }) {
		requireOneOf(t, cut, second.ID)
	}
}

func TestAFailedCallOfASweepLeavesTheReplacement(t *testing.T) {
	for failing := int64(1); ; failing++ {
		disk := vfs.NewMem(0)
		second := interrupted(t, disk)
		var calls atomic.Int64
		roots := rootsOn(t, faultfs.NewFault(disk, func(op vfs.Op) error {
			if op.After || !strings.Contains(op.Path, snapshots.DirName) || strings.Contains(op.Path, ".removed.") {
				return nil
			}
			if calls.Add(1) == failing {
				return syscall.EIO
			}
			return nil
		}))
		_ = roots.Sweep(t.Context(), "")
		requireOneOf(t, disk, second.ID)
		if calls.Load() < failing {
			return
		}
	}
}

// The controller freezes before one of its calls, and goes on after its successor has begun.
func TestAFrozenReplacementLeavesOneSnapshot(t *testing.T) {
	for name, next := range successors {
		t.Run(name, func(t *testing.T) {
			for frozenAt := int64(1); ; frozenAt++ {
				disk := vfs.NewMem(0)
				roots := rootsOn(t, disk)
				first, second := create(t, roots, "nightly"), attempt(t, roots, "nightly")
				var calls atomic.Int64
				old := claimed(rootsOn(t, faultfs.NewFault(disk, func(op vfs.Op) error {
					if op.After || !strings.Contains(op.Path, snapshots.DirName) {
						return nil
					}
					if calls.Add(1) == frozenAt {
						must.Succeed(t, next(t, roots))
					}
					return nil
				})), func() error {
					if calls.Load() >= frozenAt {
						return storage.ErrFenced
					}
					return nil
				})
				_ = old.Publish(second, true)
				requireOneOf(t, disk, first.ID, second.ID)
				if calls.Load() < frozenAt {
					return
				}
			}
		})
	}
}

// The cluster directory was restored onto a volume of its own, from a snapshot on the others.
func TestSweepSparesASnapshotThatAnotherVolumeDecides(t *testing.T) {
	disk := vfs.NewMem(0)
	roots := rootsOn(t, disk)
	created := create(t, roots, "nightly")
	must.Succeed(t, disk.MkdirAll("cluster"))
	apart := append(snapshots.Roots{{Volume: "cluster", Dir: openDir(t, disk, "cluster")}}, roots...)
	must.Succeed(t, apart.Sweep(t.Context(), ""))
	requireOneOf(t, disk, created.ID)
}
