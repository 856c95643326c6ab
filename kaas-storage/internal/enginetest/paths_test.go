package enginetest_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func TestInvalidPathStatesTheRule(t *testing.T) {
	disk := vfs.NewMem(0)
	log := openLog(t, disk)
	defer log.Close(t.Context())
	second := func(_ any, err error) error { return err }
	for _, path := range []string{"./orders", "/var/lib/orders", "orders/", "../orders", `a\b`} {
		for name, err := range map[string]error{
			"OpenLog":         second(storage.OpenLog(t.Context(), disk, path)),
			"OpenReader":      second(storage.OpenReader(disk, path)),
			"Snapshot":        log.Snapshot(t.Context(), path),
			"clusterdir.Open": second(clusterdir.Open(t.Context(), disk, clusterdir.Options{Path: path})),
		} {
			if !errors.Is(err, vfs.ErrName) || !strings.Contains(err.Error(), "relative to the directory given to vfs.OS") {
				t.Errorf("%s of %s: %v", name, path, err)
			}
		}
	}
}
