package claim_test

import (
	"testing"

	"github.com/kaas-rs/kaas/kaas-storage/internal/claim"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func TestDirDescribesItsMount(t *testing.T) {
	disk, err := vfs.OS(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	defer disk.Close()
	opened, err := disk.OpenDir(".")
	if err != nil {
		t.Fatal(err)
	}
	dir := claim.NewDir(vfs.Guard(opened, func() error { return nil }))
	defer dir.Close()
	want, _ := vfs.Describe(disk)
	if got, _ := vfs.Describe(dir); got != want || got == (vfs.Description{}) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
