package vfs_test

import (
	"errors"
	"testing"

	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

func TestLockLastsUntilClose(t *testing.T) {
	disks := map[string]vfs.FS{"memory": faultfs.NewFault(vfs.NewMem(0), nil)}
	if disk, err := vfs.OS(t.TempDir()); !errors.Is(err, vfs.ErrUnsupported) {
		must.Succeed(t, err)
		disks["disk"] = disk
	}
	for name, disk := range disks {
		t.Run(name, func(t *testing.T) {
			expect := func(file vfs.File, want bool, wantErr error) {
				t.Helper()
				if locked, err := vfs.TryLock(file); locked != want || !errors.Is(err, wantErr) {
					t.Errorf("locked is %t: %v", locked, err)
				}
			}
			dir, err := disk.OpenDir(".")
			must.Succeed(t, err)
			first, err := dir.Create("lock")
			must.Succeed(t, err)
			second, err := dir.OpenWrite("lock")
			must.Succeed(t, err)
			expect(struct{ vfs.File }{first}, false, errors.ErrUnsupported)
			expect(first, true, nil)
			expect(second, false, nil)
			must.Succeed(t, first.Close())
			expect(second, true, nil)
			must.Succeed(t, errors.Join(second.Close(), dir.Close(), disk.Close()))
		})
	}
}
