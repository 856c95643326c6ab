package claim

import (
	"testing"

	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

// A sync that overtakes a call does not cover its name, so the directory must stay open for the next.
func TestNameIsUnsyncedAfterASyncDuringItsCall(t *testing.T) {
	for kind, call := range map[vfs.OpKind]func(*Dir) error{
		vfs.OpMkdir:  func(d *Dir) error { return d.Mkdir("new") },
		vfs.OpRename: func(d *Dir) error { return d.Rename("old", "new") },
		vfs.OpCreate: func(d *Dir) error {
			_, err := d.Create("new")
			return err
		},
	} {
		var d *Dir
		opened, err := faultfs.NewFault(vfs.NewMem(0), func(op vfs.Op) error {
			if d != nil && op.Kind == kind && !op.After {
				return d.Sync()
			}
			return nil
		}).OpenDir(".")
		must.Succeed(t, err)
		_, err = opened.Create("old")
		must.Succeed(t, err)
		d = NewDir(opened)

		must.Succeed(t, call(d))
		if !d.unsynced() {
			t.Errorf("%v: the name counts as durable without a sync after it", kind)
		}
		must.Succeed(t, d.Sync())
		if d.unsynced() {
			t.Errorf("%v: the name is not durable after a sync", kind)
		}
	}
}
