package integration_test

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/offline/repair"
	"github.com/kaas-rs/kaas/kaas-storage/remote"
	"github.com/kaas-rs/kaas/kaas-storage/remote/remotetest"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// mountPoint is a file system that another one can cover.
type mountPoint struct {
	vfs.FS

	mounted atomic.Pointer[vfs.FS]
}

func (m *mountPoint) visible() vfs.FS {
	if mounted := m.mounted.Load(); mounted != nil {
		return *mounted
	}
	return m.FS
}

func (m *mountPoint) OpenDir(path string) (vfs.Dir, error) { return m.visible().OpenDir(path) }
func (m *mountPoint) MkdirAll(path string) error           { return m.visible().MkdirAll(path) }

// Like a bucket, this store has no identity file, so only the owner tokens tell the two apart.
func TestReplacedStoreLosesNoRecord(t *testing.T) {
	t.Run("during an upload", func(t *testing.T) { replaceStore(t, false) })
	t.Run("during a renewal of the token", func(t *testing.T) { replaceStore(t, true) })
}

func replaceStore(t *testing.T, atToken bool) {
	runDrill(t, func(d *drill) {
		mount, disk := &mountPoint{FS: vfs.NewMem(0)}, vfs.FS(vfs.NewMem(0))
		mount.mounted.Store(&disk)
		d.store = remotetest.NewFault(remote.NewFS(mount), nil)
		b := d.start(vfs.NewMem(0), d.store)
		b.create("t", 1)
		b.tier("t", 0, "a")
		d.store.Set(func(_ context.Context, op remotetest.Op) error {
			if op.Kind == remotetest.Put && strings.Contains(op.Key, "/__cluster/") == atToken {
				mount.mounted.Store(nil)
			}
			return nil
		})
		if atToken {
			time.Sleep(time.Minute)
		}
		b.write("t", 0, "b")
		time.Sleep(2 * time.Minute)
		if r := b.broker.Report(); r.RemoteStorage != "empty" || len(r.Problems) == 0 {
			d.Errorf("state %s, problems %q", r.RemoteStorage, r.Problems)
		}
		d.store.Set(nil)
		mount.mounted.Store(&disk)
		b.tier("t", 0, "c")
		d.expect("the records", b.read("t"), []string{"t-0@0 a", "t-0@1 b", "t-0@2 c"})
	})
}

func TestEveryUseOfTheStoreRetries(t *testing.T) {
	runDrill(t, func(d *drill) {
		var failed sync.Map // each request fails once
		d.store.Set(func(_ context.Context, op remotetest.Op) error {
			if op.After {
				return nil
			}
			request := fmt.Sprint(op.Kind, op.Key)
			at, repeated := failed.LoadAndDelete(request)
			if !repeated {
				failed.Store(request, time.Now())
				return remote.ErrThrottled
			}
			if op.Apply != nil && time.Since(at.(time.Time)) < time.Second {
				d.Errorf("%s is repeated within a second", request)
			}
			return nil
		})
		volume := vfs.NewMem(0)
		b := d.start(volume, d.store)
		b.create("t", 1)
		b.tier("t", 0, "a")
		b.stop()
		d.mustRepair(volume, repair.Recover)
		d.expect("the records", d.start(volume, d.store).read("t"), []string{"t-0@0 a"})
	})
}

func TestUploadAgeIsBoundedAndShown(t *testing.T) {
	runDrill(t, func(d *drill) {
		metrics := &gauges{}
		d.metrics = metrics
		b := d.start(vfs.NewMem(0), d.store, "--override", "kaas.remote.copy.max.age.ms=100000")
		b.create("t", 1)
		b.set("t", "local.retention.ms", "-2")
		b.write("t", 0, "a")
		for _, want := range []string{"1 0", "0 1"} {
			time.Sleep(70 * time.Second)
			if got := fmt.Sprint(int(metrics.read("kaas.storage.remote.copy.age")["t"]/60), len(d.segments())); got != want {
				d.Errorf("minutes waited and objects: %s, want %s", got, want)
			}
		}
	})
}
