//go:build darwin || (linux && kaas_portable)

package vfs

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func portableDir(t *testing.T, names ...string) Dir {
	disk, err := OS(t.TempDir())
	expectResult(t, err, nil)
	defer disk.Close()
	dir, err := disk.OpenDir(".")
	expectResult(t, err, nil)
	t.Cleanup(func() { dir.Close() })
	for _, name := range names {
		expectResult(t, dir.Mkdir(name), nil)
	}
	return dir
}

func expectResult(t *testing.T, got, want error) {
	t.Helper()
	if !errors.Is(got, want) {
		t.Fatalf("got %v, want %v", got, want)
	}
}

// foldingDir looks names up as APFS does by default.
type foldingDir struct{ Dir }

func (d foldingDir) Stat(name string) (Entry, error) {
	return d.Dir.Stat(strings.ReplaceAll(strings.ToLower(name), "e\u0301", "é"))
}

func TestPortableMkdirRefusesAnotherSpelling(t *testing.T) {
	dir := foldingDir{portableDir(t, "orders", "café")}
	for name, want := range map[string]error{"orders": fs.ErrExist, "removed meanwhile": fs.ErrExist, "Orders": ErrName, "cafe\u0301": ErrName} {
		expectResult(t, checkSpelling(dir, name, fs.ErrExist), want)
	}
	if _, err := dir.Dir.Stat("Orders"); err == nil { // the real file system ignores case
		expectResult(t, dir.Mkdir("Orders"), ErrName)
	}
}

func TestPortableRmdirIgnoresTheFinder(t *testing.T) {
	dir := portableDir(t, "claim", "used")
	for _, file := range []string{finderFile, "claim/" + finderFile, "used/" + finderFile, "used/records"} {
		expectResult(t, os.WriteFile(filepath.Join(dir.Path(), file), nil, 0o600), nil)
	}
	expectResult(t, dir.Rmdir("claim"), nil)
	expectResult(t, dir.Rmdir("used"), ErrNotEmpty)
	if entries, err := dir.List(); err != nil || len(entries) != 1 {
		t.Errorf("listed %v: %v", entries, err)
	}
}

func TestPortableClaimFollowsItsInode(t *testing.T) {
	dir := portableDir(t, "claim")
	claim, err := dir.OpenClaim("claim")
	expectResult(t, err, nil)
	defer claim.Close()
	expectResult(t, errors.Join(dir.Rename("claim", "moved"), dir.Mkdir("claim"), claim.Check(), dir.Rmdir("moved")), nil)
	expectResult(t, claim.Check(), ErrUnlinked)
}

func TestPortableBackendRefusesOtherFileSystems(t *testing.T) {
	_, err := OS("/dev/fd")
	expectResult(t, err, ErrUnsupported)
}
