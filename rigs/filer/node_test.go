package main

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"
)

func TestHandleOfReplacedDirectoryIsStale(t *testing.T) {
	s, store := &server{calls: map[string]int64{}}, t.TempDir()
	own, other := filepath.Join(mountForTest(t, s, store, false), "claim"), filepath.Join(mountForTest(t, s, store, false), "claim")
	if err := os.Mkdir(own, 0o700); err != nil {
		t.Fatal(err)
	}
	handle, err := unix.Open(own, unix.O_PATH, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer unix.Close(handle)
	check := func(at int, path string) error {
		return unix.Statx(at, path, unix.AT_EMPTY_PATH|unix.AT_STATX_FORCE_SYNC, unix.STATX_BASIC_STATS, new(unix.Statx_t))
	}
	// The rename gives the new directory another inode, however coarse the clock is.
	if err := errors.Join(check(handle, ""), os.Mkdir(other+".new", 0o700), unix.Rename(other+".new", other)); err != nil {
		t.Fatal(err)
	}
	if err := check(handle, ""); !errors.Is(err, unix.ESTALE) {
		t.Errorf("the old handle: %v, want ESTALE", err)
	}
	if err := check(unix.AT_FDCWD, own); err != nil {
		t.Errorf("the name: %v", err)
	}
}
