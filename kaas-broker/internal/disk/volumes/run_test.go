package volumes_test

import (
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/volumes"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

// longest is the time after which the pool has looked at every volume again.
const longest = 31 * time.Second

func TestVolumeIsMountedLater(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMachine()
		m.mount("/b", vfs.NewMem(0))
		p, _ := m.start(t, true)
		time.Sleep(5 * time.Minute)
		usable(t, p, "default")
		usable(t, p, "b")
		if _, err := p.Volume("a"); !errors.Is(err, volumes.ErrOffline) || !strings.Contains(err.Error(), "mount it") {
			t.Errorf("a missing volume: %v", err)
		}
		if _, err := p.Volume("c"); !errors.Is(err, volumes.ErrUnknown) {
			t.Errorf("a volume that nobody knows: %v", err)
		}
		if count := m.warnings("a"); count < 4 || count > 6 {
			t.Errorf("%d warnings in five minutes", count)
		}
		changed := make(chan struct{}, 1)
		defer p.Watch(changed)()
		m.mount("/a", vfs.NewMem(0))
		<-changed
		usable(t, p, "a")
	})
}

func TestVolumeOfAnotherCluster(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		foreign := vfs.NewMem(0)
		if _, err := storage.OpenVolume(foreign, storage.VolumeOptions{ClusterID: "another", ID: "a"}); err != nil {
			t.Fatal(err)
		}
		m := newMachine()
		m.mount("/a", foreign)
		p, _ := m.start(t, true)
		time.Sleep(longest)
		if _, err := p.Volume("a"); !errors.Is(err, volumes.ErrOffline) || !errors.Is(err, storage.ErrForeignVolume) {
			t.Errorf("a foreign volume: %v", err)
		}
	})
}

// Where a volume was unmounted there is an empty directory. It must not be taken for the volume, by
// this process or a later one.
func TestUnmountedVolumeIsNotMadeAnew(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m, mounted, empty := newMachine(), vfs.NewMem(0), vfs.NewMem(0)
		m.mount("/a", mounted)
		p, stop := m.start(t, true)
		time.Sleep(longest)
		before := usable(t, p, "a")
		for _, restarted := range []bool{false, true} {
			m.mount("/a", empty)
			if restarted {
				stop()
				p, _ = m.start(t, true)
			}
			time.Sleep(longest)
			if _, err := p.Volume("a"); !errors.Is(err, volumes.ErrOffline) || !errors.Is(err, storage.ErrNoIdentity) {
				t.Errorf("restarted %v, unmounted: %v", restarted, err)
			}
			if entries := content(t, empty); len(entries) > 0 {
				t.Errorf("restarted %v, written where the volume should be: %v", restarted, entries)
			}
			m.mount("/a", mounted)
			time.Sleep(longest)
			if after := usable(t, p, "a"); !restarted && after != before {
				t.Error("the volume is back, and was opened again although it worked")
			}
		}
	})
}

// On a real file system the directory that was opened is not the one that is at the path later.
func TestRealDirectoryIsReplaced(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("durable storage needs Linux")
	}
	directory := t.TempDir()
	path, aside := filepath.Join(directory, "a"), filepath.Join(directory, "aside")
	synctest.Test(t, func(t *testing.T) {
		m := newMachine()
		m.directory = directory
		p, _ := m.start(t, true)
		time.Sleep(longest)
		if _, err := os.Stat(path); !errors.Is(err, os.ErrNotExist) {
			t.Errorf("a missing directory was made: %v", err)
		}
		must.Succeed(t, os.Mkdir(path, 0o700))
		time.Sleep(longest)
		usable(t, p, "a")
		must.Succeed(t, os.Rename(path, aside))
		must.Succeed(t, os.Mkdir(path, 0o700))
		time.Sleep(longest)
		if _, err := p.Volume("a"); !errors.Is(err, storage.ErrNoIdentity) {
			t.Errorf("replaced by an empty directory: %v", err)
		}
		must.Succeed(t, os.Remove(path)) // it is still empty
		must.Succeed(t, os.Rename(aside, path))
		time.Sleep(longest)
		usable(t, p, "a")
	})
}

// Only one broker decides what a new volume is: on another it may not be mounted.
func TestNewVolumeIsLeftToTheController(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		controller, other := newMachine(), newMachine()
		other.cluster = controller.cluster
		shared := vfs.NewMem(0)
		other.mount("/a", shared)
		other.mount("/b", vfs.NewMem(0)) // where nothing is mounted on this machine
		p, _ := other.start(t, false)
		time.Sleep(longest)
		if _, err := p.Volume("a"); !errors.Is(err, storage.ErrNoIdentity) {
			t.Errorf("a volume that the controller has not seen: %v", err)
		}
		controller.mount("/a", shared)
		controller.mount("/b", vfs.NewMem(0))
		controller.start(t, true)
		time.Sleep(longest)
		usable(t, p, "a")
		if _, err := p.Volume("b"); !errors.Is(err, storage.ErrNoIdentity) {
			t.Errorf("a volume that is mounted on the controller only: %v", err)
		}
	})
}

func TestVolumeHangsBesideAHealthyOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m, answers := newMachine(), make(chan struct{})
		var hangs atomic.Bool
		hangs.Store(true)
		m.mount("/a", faultfs.NewFault(vfs.NewMem(0), func(vfs.Op) error {
			if hangs.Load() {
				<-answers
			}
			return nil
		}))
		m.mount("/b", vfs.NewMem(0))
		p, _ := m.start(t, true)
		synctest.Wait()
		usable(t, p, "b")
		time.Sleep(longest)
		if _, err := p.Volume("a"); !errors.Is(err, volumes.ErrOffline) || !strings.Contains(err.Error(), "does not answer") {
			t.Errorf("a volume that hangs: %v", err)
		}
		hangs.Store(false)
		close(answers)
		synctest.Wait()
		usable(t, p, "a")
	})
}

// After a file server was offline for too long, what was opened before may be of no use, while the
// path is.
func TestVolumeIsMountedAnew(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m, disk := newMachine(), vfs.NewMem(0)
		var stale atomic.Bool
		m.mount("/a", faultfs.NewFault(disk, func(vfs.Op) error {
			if stale.Load() {
				return syscall.ESTALE
			}
			return nil
		}))
		p, _ := m.start(t, true)
		time.Sleep(longest)
		before := usable(t, p, "a")
		stale.Store(true)
		time.Sleep(longest)
		if _, err := p.Volume("a"); !errors.Is(err, syscall.ESTALE) {
			t.Errorf("a volume whose handles are stale: %v", err)
		}
		m.mount("/a", disk)
		time.Sleep(longest)
		if usable(t, p, "a") == before {
			t.Error("the volume was not opened again")
		}
	})
}

// CephFS reports free space through an evicted mount, and ENOENT for every name.
func TestEvictedMountIsReplaced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m, disk := newMachine(), vfs.NewMem(0)
		var evicted atomic.Bool
		m.mount("/a", faultfs.NewFault(disk, func(op vfs.Op) error {
			if evicted.Load() && op.Kind != vfs.OpUsage {
				return syscall.ENOENT
			}
			return nil
		}))
		p, _ := m.start(t, true)
		time.Sleep(longest)
		before := usable(t, p, "a")
		evicted.Store(true)
		time.Sleep(longest)
		if _, err := p.Volume("a"); !errors.Is(err, volumes.ErrOffline) {
			t.Errorf("an evicted mount: %v", err)
		}
		m.mount("/a", disk)
		time.Sleep(longest)
		if usable(t, p, "a") == before {
			t.Error("the evicted mount is used again")
		}
	})
}
