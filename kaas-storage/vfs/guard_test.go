package vfs_test

import (
	"errors"
	"syscall"
	"testing"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

func TestCheckMounted(t *testing.T) {
	for name, c := range map[string]struct {
		witness    string
		open, list error
		refreshes  bool // a listing ends the failure of opens
		want       error
	}{
		"alive":                 {"stamp", nil, nil, false, nil},
		"witness just replaced": {"stamp", syscall.ENOENT, nil, true, nil},
		"cached listing":        {"stamp", syscall.ENOENT, nil, false, vfs.ErrMountLost},
		"directory emptied":     {"absent", nil, nil, false, vfs.ErrMountLost},
		"evicted":               {"stamp", syscall.ENOENT, syscall.ENOENT, false, vfs.ErrMountLost},
		"export withdrawn":      {"stamp", syscall.ESTALE, syscall.ESTALE, false, vfs.ErrMountLost},
		"client process ended":  {"stamp", syscall.ENOTCONN, syscall.ENOTCONN, false, vfs.ErrMountLost},
		"timeout":               {"stamp", syscall.ETIMEDOUT, nil, false, syscall.ETIMEDOUT},
	} {
		t.Run(name, func(t *testing.T) {
			dir, err := faultfs.NewFault(vfs.NewMem(0), func(op vfs.Op) error {
				if op.Kind == vfs.OpList && c.refreshes {
					c.open = nil
				}
				return map[vfs.OpKind]error{vfs.OpOpen: c.open, vfs.OpList: c.list}[op.Kind]
			}).OpenDir(".")
			if err == nil {
				err = vfs.WriteFileAtomic(dir, "stamp", nil)
			}
			if err != nil {
				t.Fatal(err)
			}
			err = vfs.CheckMounted(dir, c.witness)
			if !errors.Is(err, c.want) || errors.Is(err, syscall.ENOENT) || errors.Is(err, syscall.ESTALE) {
				t.Errorf("%v, want %v", err, c.want)
			}
		})
	}
}
