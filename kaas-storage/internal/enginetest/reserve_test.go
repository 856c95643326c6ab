package enginetest_test

import (
	"errors"
	"strings"
	"syscall"
	"testing"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

// Brokers that start together replace each other's unfinished reserve files.
func TestReserveIsRemovedWhileItIsWritten(t *testing.T) {
	for _, kind := range []vfs.OpKind{vfs.OpWriteAt, vfs.OpSync} {
		for failure, opens := range map[error]bool{syscall.ESTALE: true, syscall.EBADF: true, syscall.ENOENT: true, syscall.EIO: false} {
			onReserve := func(op vfs.Op) bool { return op.Kind == kind && op.Name == ".kaas-reserve" }
			disk := faultfs.NewFault(vfs.NewMem(64<<20), faultfs.FailNth(1, onReserve, failure))
			_, err := storage.OpenVolume(disk, storage.VolumeOptions{ClusterID: "c", ID: "v", Reserve: 1 << 20})
			if opens && err != nil || !opens && !errors.Is(err, failure) {
				t.Errorf("%v fails with %v: OpenVolume returned %v", kind, failure, err)
			}
		}
	}
}

// A volume that is full must say what it waits for, and a small one must be able to get there.
func TestEmptiedVolumeTakesAppendsAgain(t *testing.T) {
	for _, size := range []int64{32 << 20, 100 << 20} {
		disk := vfs.NewMem(size)
		v, err := storage.OpenVolume(disk, storage.VolumeOptions{Reserve: storage.DefaultReserve})
		must.Succeed(t, err)
		root, err := disk.OpenDir(".")
		must.Succeed(t, err)
		must.Succeed(t, vfs.WriteFileAtomic(root, "first", make([]byte, v.Usage().Free-(10<<20))))
		must.Succeed(t, vfs.WriteFileAtomic(root, "second", make([]byte, 5<<20)))
		must.Succeed(t, v.Refresh())
		must.Succeed(t, root.Remove("second"))
		must.Succeed(t, v.Refresh())
		if err := v.FullError(); err == nil || !strings.Contains(err.Error(), "takes writes again from") {
			t.Errorf("%d bytes, of which 10 MiB are free: %v", size, err)
		}
		must.Succeed(t, root.Remove("first"))
		must.Succeed(t, v.Refresh())
		must.Succeed(t, v.FullError())
	}
}
