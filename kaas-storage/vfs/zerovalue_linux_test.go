package vfs_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func TestOSZeroOptionsKeepFilesPrivate(t *testing.T) {
	shared := func(string) fs.FileMode { return 0o640 }
	for _, o := range []vfs.OSOptions{{}, {Check: vfs.CheckSetattr}, {Modes: vfs.Modes{Dir: 0o750}}, {Modes: vfs.Modes{File: shared}}} {
		root := t.TempDir()
		disk, err := vfs.OSWith(root, o)
		must.Succeed(t, err)
		must.Succeed(t, disk.MkdirAll("d"))
		dir, err := disk.OpenDir("d")
		must.Succeed(t, err)
		file, err := dir.Create("f")
		must.Succeed(t, err)
		must.Succeed(t, file.Close())
		must.Succeed(t, dir.Close())
		must.Succeed(t, disk.Close())
		for name, private := range map[string]bool{"d": o.Modes.Dir == 0, "d/f": o.Modes.File == nil} {
			info, err := os.Stat(filepath.Join(root, name))
			must.Succeed(t, err)
			if mode := info.Mode().Perm(); mode&0o600 != 0o600 || private && mode&0o077 != 0 {
				t.Errorf("%+v: %s has mode %v", o, name, mode)
			}
		}
	}
}
