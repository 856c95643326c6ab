package stores

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Opener opens the file system whose root is an existing directory. For a missing one, its error
// wraps fs.ErrNotExist. The nil Opener opens the directories of the operating system.
type Opener func(path string) (vfs.FS, error)

// Open opens a directory as a file system. The options apply only to the operating system's.
func (open Opener) Open(path string, o vfs.OSOptions) (vfs.FS, error) {
	if open == nil {
		return vfs.OSWith(path, o)
	}
	return open(path)
}

// Dir opens a directory. Unlike in path, symbolic links in inside are not followed.
func (open Opener) Dir(path, inside string) (vfs.Dir, error) {
	disk, err := open.Open(path, vfs.OSOptions{})
	if err != nil {
		return nil, err
	}
	defer disk.Close()
	return disk.OpenDir(inside)
}

func (open Opener) stat(path string) error {
	if open == nil {
		_, err := os.Stat(path)
		return err
	}
	disk, err := open(path)
	if err != nil {
		return err
	}
	return disk.Close()
}

func (open Opener) isMissing(path string) bool { return errors.Is(open.stat(path), fs.ErrNotExist) }

// makeDirectory creates a directory and its missing parents, durably: acknowledged records must not
// depend on a directory entry that a crash can lose.
func (open Opener) makeDirectory(path string, modes vfs.Modes) error {
	path, err := filepath.Abs(path)
	if err != nil {
		return err
	}
	existing, err := open.existingPart(path)
	if err != nil {
		return err
	}
	missing, err := filepath.Rel(existing, path)
	if err != nil || missing == "." {
		return err
	}
	parent, err := open.Open(existing, vfs.OSOptions{Modes: modes})
	if err != nil {
		return err
	}
	return errors.Join(parent.MkdirAll(filepath.ToSlash(missing)), parent.Close())
}

// existingPart returns the longest prefix of an absolute path that exists.
func (open Opener) existingPart(path string) (string, error) {
	err := open.stat(path)
	if above := filepath.Dir(path); errors.Is(err, fs.ErrNotExist) && above != path {
		return open.existingPart(above)
	}
	return path, err
}
