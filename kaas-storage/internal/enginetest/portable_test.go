//go:build darwin || kaas_portable

package enginetest_test

import (
	"testing"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

func TestPortableLogNeedsFencing(t *testing.T) {
	disk := faultfs.NewStale(vfs.NewMem(0), vfs.CheckStatx)
	disk.Set(faultfs.CachedAttributes)
	expectError(t, errorOf(storage.OpenLog(t.Context(), disk, "orders")), storage.ErrNotFencing)
}
