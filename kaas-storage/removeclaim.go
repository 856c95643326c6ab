package storage

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// RemoveClaim removes another leader's claim from dir, and confirms that the claim then fails the
// check that its leader makes. A file system can stop fencing while brokers run, for example when a
// trash is switched on. The result is nil also if the claim was gone already, ErrRemovalUnnoticed
// if the file system definitely does not fence, and otherwise a *StorageError. The caller syncs dir
// and lists it again.
//
// Four questions: rmdir is the atomic step; it can be repeated; other new leaders may remove the
// claim too, and its holder may rename it; and because the name may be used again, the verdict is
// about the handle.
//
// It is exported for the other packages of this module. Programs do not need it.
func RemoveClaim(dir vfs.Dir, name string) error {
	held, err := dir.Hold(name)
	switch {
	case err == nil:
		defer held.Close()
	case isGone(err):
		held = nil
	default:
		return &StorageError{Op: "hold claim to remove it", Path: dir.Path(), Err: err}
	}
	switch err := dir.Rmdir(name); {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case err != nil:
		return &StorageError{Op: "remove claim", Path: dir.Path(), Err: err}
	case held == nil:
		return nil
	}
	// A local file system does not change under a running process. And on an overlay, a claim that
	// came with the image keeps its link count, although no process can be holding it.
	if description, known := vfs.Describe(held); known && description.Mount.Local() {
		return nil
	}
	// A dead mount fails the check too. The caller's sync and listing report it.
	unnoticed, err := removalUnnoticed(dir, name, vfs.Unguarded(held))
	switch {
	case err != nil:
		return &StorageError{Op: "check removed claim", Path: dir.Path(), Err: err}
	case unnoticed:
		return fmt.Errorf("%s/%s: %w", dir.Path(), name, ErrRemovalUnnoticed)
	}
	return nil
}

// removalUnnoticed reports whether held passes its check although dir no longer has it. The check
// passes with good reason if a server crash has undone the removal, or if the holder had renamed the
// claim for a move and the directory that was removed was a later one of the same name.
func removalUnnoticed(dir vfs.Dir, name string, held vfs.Claim) (bool, error) {
	if passes, err := passesCheck(held); !passes {
		return false, err
	}
	entries, err := dir.List()
	if err != nil {
		return false, err
	}
	if slices.ContainsFunc(entries, func(e vfs.Entry) bool { return e.Name == name || strings.HasPrefix(e.Name, movedPrefix) }) {
		return false, nil
	}
	return passesCheck(held) // again: another new leader may have removed it before the listing
}

func passesCheck(held vfs.Claim) (bool, error) {
	err := held.Check()
	if errors.Is(err, vfs.ErrUnlinked) {
		return false, nil
	}
	return err == nil, err
}
