package vfs

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"golang.org/x/sys/unix"
)

// dropRoot makes the test's goroutine an ordinary user who owns the paths. Its thread ends with it.
func dropRoot(t *testing.T, paths ...string) {
	t.Helper()
	const nobody = 65534
	if os.Geteuid() != 0 {
		return
	}
	for _, path := range paths {
		if err := os.Chown(path, nobody, nobody); err != nil {
			t.Skipf("needs another user than root: %v", err)
		}
	}
	runtime.LockOSThread()
	if err := unix.Setfsuid(nobody); err != nil {
		t.Fatal(err)
	}
}

func TestOpenFinishesAnInterruptedCreation(t *testing.T) {
	for name, tc := range map[string]struct {
		mode     fs.FileMode
		content  string
		readOnly bool
		want     fs.FileMode
	}{
		"as NFSv3 leaves it":           {want: 0o600},
		"a read-only file system":      {readOnly: true},
		"an administrator's chmod":     {content: "x"},
		"a file with other permission": {mode: 0o200, want: 0o200},
	} {
		t.Run(name, func(t *testing.T) {
			root := t.TempDir()
			disk, err := OSWith(root, OSOptions{ReadOnly: tc.readOnly})
			if err != nil {
				t.Fatal(err)
			}
			defer disk.Close()
			dir, err := disk.OpenDir(".")
			if err != nil {
				t.Fatal(err)
			}
			defer dir.Close()
			path := filepath.Join(root, "f")
			if err := os.WriteFile(path, []byte(tc.content), tc.mode); err != nil {
				t.Fatal(err)
			}
			dropRoot(t, root, path)

			file, err := dir.Open("f")
			if err == nil {
				defer file.Close()
			}
			if opens := tc.want == 0o600; opens && err != nil {
				t.Errorf("the file does not open: %v", err)
			} else if !opens && !errors.Is(err, fs.ErrPermission) {
				t.Errorf("got %v, want a permission error", err)
			}
			_ = unix.Setfsuid(os.Geteuid())
			if info, err := os.Stat(path); err != nil || info.Mode() != tc.want {
				t.Errorf("got %v and %v, want the mode %v", info, err, tc.want)
			}
		})
	}
}
