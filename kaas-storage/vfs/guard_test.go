package vfs_test

import (
	"errors"
	"syscall"
	"testing"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func TestCheckMounted(t *testing.T) {
	for name, c := range map[string]struct {
		witness    string
		open, list error
		want       error
	}{
		"alive":                 {"stamp", nil, nil, nil},
		"witness just replaced": {"stamp", syscall.ENOENT, nil, nil},
		"directory emptied":     {"absent", nil, nil, vfs.ErrMountLost},
		"evicted":               {"stamp", syscall.ENOENT, syscall.ENOENT, vfs.ErrMountLost},
		"export withdrawn":      {"stamp", syscall.ESTALE, syscall.ESTALE, vfs.ErrMountLost},
		"client process ended":  {"stamp", syscall.ENOTCONN, syscall.ENOTCONN, vfs.ErrMountLost},
		"timeout":               {"stamp", syscall.ETIMEDOUT, nil, syscall.ETIMEDOUT},
	} {
		t.Run(name, func(t *testing.T) {
			dir, err := vfs.NewFault(vfs.NewMem(0), func(op vfs.Op) error {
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
