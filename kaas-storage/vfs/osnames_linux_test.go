//go:build !kaas_portable

package vfs

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"
)

// Only an NFS client has stale names, so internal/assumptions tests their correction.
func TestListedNamesAreComparedWithTheCache(t *testing.T) {
	root := t.TempDir()
	var stat unix.Stat_t
	if err := errors.Join(os.WriteFile(filepath.Join(root, "f"), nil, 0o600), unix.Stat(filepath.Join(root, "f"), &stat)); err != nil {
		t.Fatal(err)
	}
	fd, err := unix.Openat2(unix.AT_FDCWD, root, &unix.OpenHow{Flags: unix.O_PATH, Resolve: resolveCached})
	if err != nil {
		t.Skipf("lookups cannot be limited to the cache here: %v", err)
	}
	unix.Close(fd)
	handle := openRoot(t, root)
	if handle.cachedAsOther("f", stat.Ino) {
		t.Error("a current name counts as stale, so each listing would be made twice")
	}
	if !handle.cachedAsOther("f", stat.Ino+1) {
		t.Error("the name of a replaced file counts as current")
	}
	if handle.cachedAsOther("unknown", stat.Ino) {
		t.Error("a name that was never looked up counts as stale")
	}
}
