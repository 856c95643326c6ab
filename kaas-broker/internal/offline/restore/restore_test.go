package restore_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/clitest"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/dirlock"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/snapshots"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/stores"
	"github.com/kaas-rs/kaas/kaas-broker/internal/offline/restore"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

func settings(t *testing.T) *config.Config {
	c, err := config.Load(config.Input{Args: strings.Fields(
		"--data-dir /in-memory --health-addr off --listeners PLAINTEXT://127.0.0.1:0 --override kaas.storage.reserve.bytes=0")})
	must.Succeed(t, err)
	return c
}

// withBroker runs a broker on a file system while work runs.
func withBroker(t *testing.T, disk vfs.FS, work func(sh *clitest.Shell)) {
	t.Helper()
	b, err := broker.Open(t.Context(), broker.Options{Config: settings(t), Memory: disk})
	must.Succeed(t, err)
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- b.Run(ctx) }()
	defer func() {
		cancel()
		must.Succeed(t, <-ended)
	}()
	work(clitest.NewShell(t, b.Addr("PLAINTEXT").String()))
}

func makeSnapshot(t *testing.T) vfs.Dir { return makeSnapshotOn(t, vfs.NewMem(0)) }

func makeSnapshotOn(t *testing.T, live vfs.FS) vfs.Dir {
	withBroker(t, live, func(sh *clitest.Shell) {
		sh.Await("topics create orders", 0)
		sh.Expect("produce -t orders one two", 0)
		sh.Expect("groups reset-offsets billing -t orders --to 1", 0)
		sh.Expect("snapshots create nightly", 0)
	})
	dir, err := live.OpenDir(snapshots.DirName + "/nightly")
	must.Succeed(t, err)
	t.Cleanup(func() { _ = dir.Close() })
	return dir
}

func run(t *testing.T, source vfs.Dir, target vfs.FS) error {
	return restore.Run(t.Context(), restore.Options{
		Sources: []vfs.Dir{source}, Stores: stores.Options{Config: settings(t), Memory: target}, Report: func(string) {},
	})
}

// started reports whether a restore has written its cluster.json, and whether it has let brokers in.
func started(t *testing.T, disk vfs.FS) (begun, finished bool) {
	t.Helper()
	dir, err := disk.OpenDir(config.ClusterName)
	if err != nil {
		return false, false
	}
	defer dir.Close()
	if _, err := dir.Stat(clusterdir.IdentityName); err != nil {
		return false, false
	}
	cluster, err := clusterdir.Open(t.Context(), disk, clusterdir.Options{Path: config.ClusterName, MustExist: true})
	if errors.Is(err, clusterdir.ErrSnapshot) {
		return true, false
	}
	must.Succeed(t, err)
	return true, cluster.Close() == nil
}

// removeLocks saves the wait, in real time, for the lock of a killed restore.
func removeLocks(disk vfs.FS) {
	for _, path := range []string{dirlock.DirName, config.ClusterName + "/" + dirlock.DirName} {
		if dir, err := disk.OpenDir(path); err == nil {
			files, _ := dir.List()
			for _, f := range files {
				_ = dir.Remove(f.Name)
			}
			_ = dir.Close()
		}
	}
}

// finish requires that an interrupted restore either keeps brokers out and can be repeated, or is whole.
func finish(t *testing.T, source vfs.Dir, target vfs.FS) {
	t.Helper()
	removeLocks(target)
	begun, finished := started(t, target)
	if dir, err := target.OpenDir("orders"); err == nil && dir.Close() == nil && !begun {
		t.Fatal("a broker would start a new cluster on the restored files")
	}
	if begun && !finished {
		if _, err := broker.Open(t.Context(), broker.Options{Config: settings(t), Memory: target}); !errors.Is(err, clusterdir.ErrSnapshot) {
			t.Fatalf("a broker on the half-restored target: %v", err)
		}
	}
	if !finished {
		must.Succeed(t, run(t, source, target))
	}
	withBroker(t, target, func(sh *clitest.Shell) {
		sh.Await("topics describe orders", 0, "kaas.cleanup.paused")
		sh.Await("consume -t orders --from-beginning --max-messages 2", 0, "one two")
		sh.Await("groups describe billing", 0, "orders 0 1 2 1")
	})
}

// stride keeps the tests fast. It has no common factor with the lengths of the repeated steps.
const stride = 7

func TestPowerCutsLeaveARestoreRepeatable(t *testing.T) {
	t.Parallel()
	source, crash := makeSnapshot(t), faultfs.NewCrash(0)
	var mutex sync.Mutex
	var cuts []vfs.FS
	calls := 0
	must.Succeed(t, run(t, source, faultfs.NewFault(crash, func(op vfs.Op) error {
		mutex.Lock()
		defer mutex.Unlock()
		if op.Kind.Mutating() && op.After {
			if calls++; calls%stride == 0 || op.Kind == vfs.OpRename && op.NewName == clusterdir.IdentityName {
				cuts = append(cuts, crash.PowerCut(faultfs.SurviveSeeded(uint64(calls))))
			}
		}
		return nil
	})))
	last := crash.PowerCut(faultfs.SurviveNone)
	if _, finished := started(t, last); !finished || len(cuts) < 10 {
		t.Fatalf("after %d cuts, the end of the restore is not durable", len(cuts))
	}
	for i, cut := range append(cuts, last) {
		t.Run(fmt.Sprint("cut ", i), func(t *testing.T) {
			t.Parallel()
			finish(t, source, cut)
		})
	}
}

func TestARestoreContinuesAfterTheTargetWasFull(t *testing.T) {
	t.Parallel()
	source, target := makeSnapshot(t), vfs.NewMem(0)
	err := run(t, source, faultfs.NewFault(target, func(op vfs.Op) error {
		if op.Kind == vfs.OpWriteAt && strings.Contains(op.Path, "orders") {
			return syscall.ENOSPC
		}
		return nil
	}))
	if !errors.Is(err, syscall.ENOSPC) || !strings.Contains(err.Error(), "orders-0") {
		t.Fatalf("got %v", err)
	}
	if err := run(t, makeSnapshot(t), target); err == nil || !strings.Contains(err.Error(), "is not empty") {
		t.Fatalf("another snapshot into the same target: %v", err)
	}
	finish(t, source, target)
}

func TestPartitionsThatWereOfflineStartEmpty(t *testing.T) {
	t.Parallel()
	live, target := vfs.NewMem(0), vfs.NewMem(0)
	source := makeSnapshotOn(t, live)
	s, err := snapshots.Open([]vfs.Dir{source})
	must.Succeed(t, err)

	// The snapshot is published again, as --allow-incomplete would have left it.
	inventory := s.Inventory
	inventory.Missing = []string{"__coordinator-0", "orders-0"}
	var kept []snapshots.Partition
	for _, p := range s.Partitions {
		if !slices.Contains(inventory.Missing, p.String()) {
			kept = append(kept, p.Partition)
		}
	}
	root, rootErr := live.OpenDir(".")
	all, allErr := live.OpenDir(snapshots.DirName)
	must.Succeed(t, errors.Join(rootErr, allErr))
	must.Succeed(t, all.Rename("nightly", ".attempt."+inventory.ID))
	attempt, err := snapshots.OpenAttempt(root, inventory.ID)
	must.Succeed(t, err)
	inventory.Volumes[0].Parts[0], err = attempt.WritePart(0, kept)
	must.Succeed(t, errors.Join(err, snapshots.Roots{{Volume: inventory.Volume, Dir: root}}.Publish(inventory, false)))

	must.Succeed(t, run(t, source, target))
	withBroker(t, target, func(sh *clitest.Shell) {
		sh.Await("produce -t orders first", 0)
		sh.Expect("consume -t orders --from-beginning --max-messages 1", 0, "first")
		sh.Await("status", 0)
	})
}

func TestInterruptedRestoreSaysWhatToDo(t *testing.T) {
	t.Parallel()
	source := makeSnapshot(t)
	for _, step := range []string{"verified", "restored"} {
		target := vfs.NewMem(0)
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		err := restore.Run(ctx, restore.Options{
			Sources: []vfs.Dir{source}, Stores: stores.Options{Config: settings(t), Memory: target}, Report: func(string) {},
			Progress: func(state func() string) func() {
				if strings.HasPrefix(state(), step) {
					cancel()
				}
				return func() {}
			},
		})
		if !errors.Is(err, restore.ErrInterrupted) {
			t.Errorf("interrupted while partitions are %s: %v", step, err)
		}
		finish(t, source, target)
	}
}
