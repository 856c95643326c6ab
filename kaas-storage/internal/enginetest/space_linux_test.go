package enginetest_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/internal/testtier"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/loopfs"
)

func openLoop(t *testing.T, disk *loopfs.Disk) vfs.FS {
	t.Helper()
	fs, err := vfs.OS(disk.Path)
	must.Succeed(t, err)
	t.Cleanup(func() { _ = fs.Close() })
	return fs
}

func TestFillLevelsOnRealFileSystems(t *testing.T) {
	testtier.Change(t)
	const size = 24 << 20
	for _, c := range []struct {
		kind  string
		level int64
		stop  string
	}{
		{"tmpfs", 62, "kill"},
		{"tmpfs", 100, "one killed"},
		{"ext4", 62, "power cut"},
		{"ext4", 88, "one killed"},
		{"ext4", 100, "power cut"},
		{"xfs", 88, "kill"},
		{"xfs", 100, "power cut"},
	} {
		t.Run(fmt.Sprint(c.kind, "/", c.level, "/", c.stop), func(t *testing.T) {
			disk := loopfs.New(t, c.kind, size, 0)
			fs := openLoop(t, disk)
			fillAndStop(t, fs, size, c.level, c.stop, func(kill func()) vfs.FS {
				disk.PowerCut()
				kill()
				must.Succeed(t, fs.Close())
				disk.Remount()
				return openLoop(t, disk)
			})
		})
	}
}

func TestAnotherProgramFillsARealFileSystem(t *testing.T) {
	testtier.Change(t)
	for _, kind := range []string{"tmpfs", "ext4", "xfs"} {
		t.Run(kind, func(t *testing.T) {
			fs := openLoop(t, loopfs.New(t, kind, 16<<20, 0))
			f := newFleet(t, fs, storage.VolumeOptions{Reserve: 1 << 20}, 1, 4)
			f.fill(1, 4<<20)
			takeEverything(t, fs)
			f.fill(2, 1<<20)
			f.expectServed()
			f.kill()
			takeEverything(t, fs)
			f.start(1)
			f.expectDeletion()
		})
	}
}

func TestInodesOfARealFileSystemRunOut(t *testing.T) {
	f := newFleet(t, openLoop(t, loopfs.New(t, "ext4", 32<<20, 256)), storage.VolumeOptions{}, 1, 4)
	f.config.SegmentBytes = 1
	for _, l := range f.logs {
		l.SetConfig(f.config)
	}
	f.fill(1, 1<<30)
	if err := f.volumes[0].FullError(); !errors.Is(err, storage.ErrStorageFull) || !strings.Contains(err.Error(), "inodes") {
		t.Fatalf("the volume says: %v", err)
	}
	f.kill()
	f.start(1)
	f.recover()
	f.expectServed()
	f.expectWayOut()
}
