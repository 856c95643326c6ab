package vfs_test

import (
	"errors"
	"testing"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func TestLockLastsUntilClose(t *testing.T) {
	disks := map[string]vfs.FS{"memory": vfs.NewFault(vfs.NewMem(0), nil)}
	if disk, err := vfs.OS(t.TempDir()); !errors.Is(err, vfs.ErrUnsupported) {
		must(t, err)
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
			must(t, err)
			first, err := dir.Create("lock")
			must(t, err)
			second, err := dir.OpenWrite("lock")
			must(t, err)
			expect(struct{ vfs.File }{first}, false, errors.ErrUnsupported)
			expect(first, true, nil)
			expect(second, false, nil)
			must(t, first.Close())
			expect(second, true, nil)
			must(t, errors.Join(second.Close(), dir.Close(), disk.Close()))
		})
	}
}
