package epochfile_test

import (
	"errors"
	"io/fs"
	"syscall"
	"testing"

	"github.com/kaas-rs/kaas/kaas-controller/epochfile"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

// Callers start a new cluster, without topics and ACLs, after fs.ErrNotExist.
func TestDeadMountIsNotAnEmptyDirectory(t *testing.T) {
	const kind = epochfile.Kind("assignment")
	for _, errno := range []error{syscall.ENOENT, syscall.ESTALE, syscall.ENOTCONN, syscall.EIO} {
		for _, failing := range []vfs.OpKind{vfs.OpList, vfs.OpOpen} {
			dead := false
			dir, err := faultfs.NewFault(vfs.NewMem(0), func(op vfs.Op) error {
				if dead && op.Kind == failing {
					return errno
				}
				return nil
			}).OpenDir(".")
			if err != nil {
				t.Fatal(err)
			}
			if _, _, err := kind.ReadNewest(dir, 100); !errors.Is(err, fs.ErrNotExist) {
				t.Fatalf("an empty directory: %v", err)
			}
			if err := vfs.WriteFileAtomic(dir, kind.Name(1), []byte("{}")); err != nil {
				t.Fatal(err)
			}
			dead = true
			if _, _, err := kind.ReadNewest(dir, 100); err == nil || errors.Is(err, fs.ErrNotExist) {
				t.Errorf("%v fails with %q: %v", failing, errno, err)
			}
		}
	}
}
