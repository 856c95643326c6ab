//go:build !kaas_portable

package vfs_test

import (
	"errors"
	"testing"

	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
)

// A commit is a write, a sync and a check: what they allocate is garbage at the rate of commits.
func TestOSCommitAllocatesLittle(t *testing.T) {
	dir := openDir(t, openOS(t, t.TempDir()), ".")
	must.Succeed(t, dir.Mkdir("claim"))
	claim, err := dir.OpenClaim("claim")
	must.Succeed(t, err)
	defer claim.Close()
	file, err := dir.Create("f")
	must.Succeed(t, err)
	defer file.Close()
	buffers := [][]byte{[]byte("abc")}
	allocated := testing.AllocsPerRun(20, func() {
		_, err := file.WriteVec(buffers, 0)
		must.Succeed(t, errors.Join(err, file.Sync(), claim.Check()))
	})
	if allocated > 3 {
		t.Errorf("%v allocations", allocated)
	}
}
