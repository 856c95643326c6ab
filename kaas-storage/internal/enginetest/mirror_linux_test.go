package enginetest_test

import (
	"errors"
	"testing"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func TestMirrorUsesSendfileOnlyWithoutFillers(t *testing.T) {
	disk, err := vfs.OS(t.TempDir())
	must.Succeed(t, err)
	t.Cleanup(func() { disk.Close() })
	must.Succeed(t, disk.MkdirAll("mirror"))
	dir, err := disk.OpenDir("mirror")
	must.Succeed(t, errors.Join(err, storage.InitFollowingPartition(dir, mirrorFloor)))
	b, f := newBench(t, disk, storage.Options{}), &follower{t: t}
	f.Partition, err = b.engine.Take(t.Context(), dir, storage.TakeOptions{Config: b.config})
	must.Succeed(t, err)
	must.Succeed(t, f.mirror(sourceBatch(0, 0), sourceBatch(5, 0)))
	for offset, want := range map[int64]bool{0: false, 3: true, 5: true} {
		section, err := f.Read(offset, storage.ReadOptions{MaxBytes: 1000})
		must.Succeed(t, err)
		if _, _, got := section.File(); got != want {
			t.Errorf("offset %d: sendfile is %t", offset, got)
		}
		section.Release()
	}
}
