package vfs_test

import (
	"errors"
	"testing"

	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

// The counter must agree with a hook, which sees every operation.
func TestCallCounterCountsEveryOperation(t *testing.T) {
	disk := openOS(t, t.TempDir())
	var counter vfs.CallCounter
	if !counter.Attach(disk) || counter.Attach(vfs.NewMem(0)) {
		t.Fatal("only the real file system can be counted")
	}
	want := map[vfs.OpKind]int64{}
	fsys := faultfs.NewFault(disk, func(op vfs.Op) error {
		if op.After && !errors.Is(op.Err, vfs.ErrNoPreallocation) {
			want[op.Kind]++
		}
		return nil
	})
	use := func(_ any, err error) { t.Helper(); must.Succeed(t, err) }
	use(fsys.Usage())
	dir, err := fsys.OpenDir(".")
	must.Succeed(t, err)
	must.Succeed(t, vfs.WriteFileAtomic(dir, "f", []byte("abc")))
	use(vfs.ReadFile(dir, "f", 3))
	use(dir.Stat("f"))
	use(dir.List())
	file, err := dir.OpenWrite("f")
	must.Succeed(t, err)
	use(file.WriteVec([][]byte{{1}, {2}}, 3))
	if err := file.(vfs.Extender).Extend(5, 1); !errors.Is(err, vfs.ErrNoPreallocation) {
		must.Succeed(t, err)
	}
	must.Succeed(t, errors.Join(file.(vfs.Extender).Truncate(1), file.Close(), dir.Remove("f"), dir.Mkdir("c")))
	child, err := dir.OpenDir("c")
	must.Succeed(t, err)
	claim, err := dir.OpenClaim("c")
	must.Succeed(t, err)
	parent, err := claim.Parent()
	must.Succeed(t, err)
	want[vfs.OpCheck]++ // that of Parent
	must.Succeed(t, errors.Join(claim.Check(), claim.Close(), child.Close(), parent.Close(), dir.Rmdir("c"), dir.Close()))

	for kind := vfs.OpUsage; kind <= vfs.OpCloseFile; kind++ {
		if got := counter.Count(kind); got != want[kind] || got == 0 && kind != vfs.OpExtend {
			t.Errorf("%v: counted %d, want %d", kind, got, want[kind])
		}
	}
}
