//go:build darwin || kaas_portable

package enginetest_test

import (
	"testing"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func TestPortableLogNeedsFencing(t *testing.T) {
	disk := vfs.NewStale(vfs.NewMem(0), vfs.CheckStatx)
	disk.Set(vfs.CachedAttributes)
	expectError(t, errorOf(storage.OpenLog(t.Context(), disk, "orders")), storage.ErrNotFencing)
}
