package enginetest_test

import (
	"io"
	"testing"
	"testing/synctest"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/fileserver"
)

// Brokers of a new cluster start together, and the first one raises the identity file's version.
func TestVolumeOpensWhileItsIdentityFileIsReplaced(t *testing.T) {
	server, o := fileserver.New(fileserver.Policy{}), storage.VolumeOptions{ClusterID: "c", ID: "v"}
	first, err := storage.OpenVolume(server.Client("a").Process("a"), o)
	must.Succeed(t, err)
	replaced := false
	_, err = storage.OpenVolume(faultfs.NewFault(server.Client("b").Process("b"), func(op vfs.Op) error {
		if op.Kind == vfs.OpOpen && op.After && op.Name == ".kaas-volume.json" && !replaced {
			replaced = true
			must.Succeed(t, first.AllowJournals(true))
		}
		return nil
	}), o)
	if err != nil || !replaced {
		t.Errorf("replaced: %v; OpenVolume: %v", replaced, err)
	}
}

func TestIdentityFileThatReadsAsEmptyIsReadAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		mem, o := vfs.NewMem(1<<20), storage.VolumeOptions{ClusterID: "c", ID: "v"}
		_, err := storage.OpenVolume(mem, o)
		must.Succeed(t, err)
		reads := 0
		must.Succeed(t, storage.CheckIdentity(faultfs.NewFault(mem, func(op vfs.Op) error {
			if op.Kind == vfs.OpReadAt && !op.After {
				if reads++; reads <= 2 {
					return io.EOF
				}
			}
			return nil
		}), o))
		if reads != 3 {
			t.Errorf("the identity file was read %d times, want 3", reads)
		}
	})
}
