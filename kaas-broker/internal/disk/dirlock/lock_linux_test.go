package dirlock_test

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"testing/synctest"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/dirlock"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// unrenamed is a directory in which a holder sends no heartbeat, as if it were frozen.
type unrenamed struct{ vfs.Dir }

func (d unrenamed) Rename(string, string) error { return syscall.EIO }

func (d unrenamed) OpenDir(name string) (vfs.Dir, error) {
	dir, err := d.Dir.OpenDir(name)
	return unrenamed{dir}, err
}

func TestAnAdvisoryLockTellsAFrozenBrokerFromItsCopy(t *testing.T) {
	original, copied := t.TempDir(), filepath.Join(t.TempDir(), "copy")
	synctest.Test(t, func(t *testing.T) {
		open := func(path string) vfs.FS {
			disk, err := vfs.OS(path)
			must.Succeed(t, err)
			t.Cleanup(func() { _ = disk.Close() })
			return disk
		}
		frozen, err := dirlock.Shared(t.Context(), "broker_1", dirlock.Directory{Root: unrenamed{rootOf(t, open(original)).Root}})
		must.Succeed(t, err)
		defer frozen.Close()
		expectInUse(t, dirlock.Exclusive, open(original))
		must.Succeed(t, os.CopyFS(copied, os.DirFS(original)))
		must.Succeed(t, hold(t, dirlock.Exclusive, "repair-volumes", open(copied)).Fence())
	})
}
