package dirlock_test

import (
	"context"
	"errors"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/dirlock"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

func rootOf(t *testing.T, disk vfs.FS) dirlock.Directory {
	root, err := disk.OpenDir(".")
	must.Succeed(t, err)
	return dirlock.Directory{Path: "/data", Root: root}
}

func names(t *testing.T, disk vfs.FS, path string) (all []string) {
	dir, err := disk.OpenDir(path)
	must.Succeed(t, err)
	defer dir.Close()
	entries, err := dir.List()
	must.Succeed(t, err)
	for _, e := range entries {
		all = append(all, e.Name)
	}
	return all
}

type acquirer func(context.Context, string, ...dirlock.Directory) (*dirlock.Lock, error)

func hold(t *testing.T, acquire acquirer, holder string, disk vfs.FS) *dirlock.Lock {
	t.Helper()
	l, err := acquire(t.Context(), holder, rootOf(t, disk))
	must.Succeed(t, err)
	t.Cleanup(l.Close)
	return l
}

func expectInUse(t *testing.T, acquire acquirer, disk vfs.FS) {
	t.Helper()
	if l, err := acquire(t.Context(), "other", rootOf(t, disk)); !errors.Is(err, clusterdir.ErrInUse) {
		t.Errorf("got %v, want a refusal", err)
		if l != nil {
			l.Close()
		}
	}
}

// failing returns a view of disk whose matching calls fail while on is set.
func failing(disk vfs.FS, err error, match func(vfs.Op) bool) (_ vfs.FS, on *atomic.Bool) {
	on = new(atomic.Bool)
	return faultfs.NewFault(disk, func(op vfs.Op) error {
		if on.Load() && match(op) {
			return err
		}
		return nil
	}), on
}

func anyCall(vfs.Op) bool { return true }

func TestASilentHolderLosesTheLock(t *testing.T) {
	for name, test := range map[string]struct{ first, second acquirer }{
		"a broker to a command":  {dirlock.Shared, dirlock.Exclusive},
		"a command to a broker":  {dirlock.Exclusive, dirlock.Shared},
		"a command to a command": {dirlock.Exclusive, dirlock.Exclusive},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				disk := vfs.NewMem(0)
				mount, cutOff := failing(disk, syscall.EIO, anyCall)
				first := hold(t, test.first, "first", mount)
				expectInUse(t, test.second, disk)
				must.Succeed(t, first.Check())
				cutOff.Store(true)
				second := hold(t, test.second, "second", disk)
				if name != "a command to a broker" {
					must.Succeed(t, second.Fence())
				}
				second.Close()
				cutOff.Store(false)
				if checked, watched := first.Check(), first.Watch(t.Context()); !errors.Is(checked, dirlock.ErrLost) || !errors.Is(watched, dirlock.ErrLost) {
					t.Errorf("after waking up: %v and %v", checked, watched)
				}
			})
		})
	}
}

func TestABrokerThatWakesUpBeforeTheFenceKeepsTheLock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk := vfs.NewMem(0)
		mount, cutOff := failing(disk, syscall.EIO, anyCall)
		broker := hold(t, dirlock.Shared, "broker_1", mount)
		cutOff.Store(true)
		command := hold(t, dirlock.Exclusive, "repair-volumes", disk)
		cutOff.Store(false)
		time.Sleep(time.Minute)
		if err := command.Fence(); !errors.Is(err, clusterdir.ErrInUse) {
			t.Errorf("the fence: %v", err)
		}
		must.Succeed(t, broker.Check())
	})
}

func TestABrokerSurvivesAFullVolumeAndACleanup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk := vfs.NewMem(0)
		mount, full := failing(disk, syscall.ENOSPC, func(op vfs.Op) bool { return op.Kind == vfs.OpMkdir || op.Kind == vfs.OpCreate })
		full.Store(true)
		broker := hold(t, dirlock.Shared, "broker_1", mount)
		must.Succeed(t, broker.Check())
		full.Store(false)
		time.Sleep(time.Minute + time.Second)
		expectInUse(t, dirlock.Exclusive, disk)

		dir, err := disk.OpenDir(dirlock.DirName)
		must.Succeed(t, err)
		must.Succeed(t, errors.Join(dir.Remove(names(t, disk, dirlock.DirName)[0]), rootOf(t, disk).Root.Rmdir(dirlock.DirName)))
		time.Sleep(time.Minute)
		expectInUse(t, dirlock.Exclusive, disk)
		must.Succeed(t, broker.Check())
		if broker.Close(); len(names(t, disk, ".")) > 0 {
			t.Errorf("%v is left", names(t, disk, "."))
		}
	})
}

func TestKilledBrokersLeaveOneFile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk := vfs.NewMem(0)
		for range 3 {
			mount, killed := failing(disk, syscall.EIO, anyCall)
			hold(t, dirlock.Shared, "broker_1", mount)
			synctest.Wait()
			killed.Store(true)
		}
		if left := names(t, disk, dirlock.DirName); len(left) != 1 {
			t.Errorf("%v is left", left)
		}
	})
}

func TestBrokersOfEarlierReleasesAreNoticed(t *testing.T) {
	for name, beat := range map[string]func(root vfs.Dir, text string) error{
		"latency probe": func(root vfs.Dir, text string) error {
			return vfs.WriteFileAtomic(root, ".kaas-latency.1", []byte(text))
		},
		"election": func(root vfs.Dir, text string) error {
			heartbeats, err := root.OpenDir("signs")
			if err != nil {
				return err
			}
			return errors.Join(heartbeats.Mkdir("broker.1.1."+text), heartbeats.Close())
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				disk := vfs.NewMem(0)
				root := rootOf(t, disk).Root
				must.Succeed(t, errors.Join(root.Mkdir("signs"), vfs.WriteFileAtomic(root, clusterdir.IdentityName, nil), beat(root, "first")))
				time.AfterFunc(5*time.Second, func() { _ = beat(root, "second") })
				expectInUse(t, dirlock.Exclusive, disk)
				must.Succeed(t, hold(t, dirlock.Exclusive, "after-the-crash", disk).Fence())
			})
		})
	}
}

func TestDeploymentsExcludeEachOther(t *testing.T) {
	production, staging := "kafka/kaas", "staging/kaas.v2"
	for name, c := range map[string]struct {
		first, second string
		refused       bool
	}{
		"another deployment":     {dirlock.InDeployment("broker_0", staging), dirlock.InDeployment("broker_1", production), true},
		"the node id of v0.0.7":  {"broker_0", dirlock.InDeployment("broker_0", staging), true},
		"a replaced pod":         {dirlock.InDeployment("broker_0", staging), dirlock.InDeployment("broker_0", staging), false},
		"an upgrade from v0.0.7": {"broker_0", dirlock.InDeployment("broker_1", production), false},
		"a command":              {dirlock.InDeployment("broker_0", production), "free-space", false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				disk := vfs.NewMem(0)
				mount, cutOff := failing(disk, syscall.EIO, anyCall)
				first := hold(t, dirlock.Shared, c.first, mount)
				if c.refused {
					readOnly, on := failing(disk, syscall.EROFS, func(op vfs.Op) bool { return op.Kind == vfs.OpCreate })
					on.Store(true)
					if _, err := dirlock.Shared(t.Context(), c.second, rootOf(t, readOnly)); !errors.Is(err, clusterdir.ErrInUse) {
						t.Fatalf("got %v, want a refusal before any write", err)
					}
					cutOff.Store(true)
				}
				second := hold(t, dirlock.Shared, c.second, disk) // the refusal could not be stored
				cutOff.Store(false)
				if err := first.Check(); errors.Is(err, dirlock.ErrLost) != (name == "another deployment") {
					t.Errorf("the first holder gets %v", err)
				}
				must.Succeed(t, second.Check())
			})
		})
	}
}
