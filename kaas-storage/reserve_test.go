package storage_test

import (
	"errors"
	"syscall"
	"testing"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Brokers that start together replace each other's unfinished reserve files.
func TestReserveIsRemovedWhileItIsWritten(t *testing.T) {
	for _, kind := range []vfs.OpKind{vfs.OpWriteAt, vfs.OpSync} {
		for failure, opens := range map[error]bool{syscall.ESTALE: true, syscall.EBADF: true, syscall.ENOENT: true, syscall.EIO: false} {
			onReserve := func(op vfs.Op) bool { return op.Kind == kind && op.Name == ".kaas-reserve" }
			disk := vfs.NewFault(vfs.NewMem(64<<20), vfs.FailNth(1, onReserve, failure))
			_, err := storage.OpenVolume(disk, storage.VolumeOptions{ClusterID: "c", ID: "v", Reserve: 1 << 20})
			if opens && err != nil || !opens && !errors.Is(err, failure) {
				t.Errorf("%v fails with %v: OpenVolume returned %v", kind, failure, err)
			}
		}
	}
}
