package snapshots

import (
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"syscall"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const (
	// binPrefix names a directory that one removal renames its snapshot into.
	binPrefix = removedPrefix + "bin."
	inBin     = "snapshot"
)

// retire durably renames a directory to a name that only removals use, and returns that name.
//
// A snapshot's name is used again, and a rename can be delayed for any time. So the rename leads into
// a bin that was created before the claim check. Each publication first removes all bins, after which
// a late rename fails.
func (r Root) retire(name string) (retired string, _ error) {
	id := NewID()
	err := r.do(func(all vfs.Dir) error {
		if _, err := all.List(); err != nil { // see Root.open
			return err
		}
		if _, err := all.Stat(name); err != nil {
			return err
		}
		retired = binPrefix + id
		err := r.moveToBin(all, name, retired)
		if err != nil {
			_ = all.Rmdir(retired) // or a sweep does
		}
		if isFull(err) {
			retired = removedPrefix + id
			err = r.renameUnfenced(all, name, retired)
		}
		if vfs.IsGone(err) {
			if _, missing := all.Stat(name); missing != nil {
				return all.Sync() // a file server answers a resent rename with an error
			}
			err = errors.New("another controller has canceled the removal")
		}
		if err != nil {
			return fmt.Errorf("remove %s: %w", name, err)
		}
		return all.Sync()
	})
	if err != nil {
		return "", err
	}
	return retired, nil
}

func (r Root) checkClaim() error {
	if r.Claim == nil {
		return nil
	}
	return r.Claim()
}

func (r Root) moveToBin(all vfs.Dir, name, bin string) error {
	if err := all.Mkdir(bin); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	if err := r.checkClaim(); err != nil {
		return err
	}
	return within(all, bin, func(dir vfs.Dir) error {
		if err := vfs.Move(all, name, dir, inBin); err != nil {
			return err
		}
		return dir.Sync()
	})
}

// closeBin removes a bin in constant time, and gives its content the name retired.
func closeBin(all vfs.Dir, bin, retired string) error {
	err := within(all, bin, func(dir vfs.Dir) error { return vfs.Move(dir, inBin, all, retired) })
	if unlessGone(err) != nil {
		return err
	}
	return unlessGone(all.Rmdir(bin))
}

// fence makes the pending renames of earlier controllers fail: those of removals, and those of all
// attempts but keepID.
func (r Root) fence(keepID string) error {
	names, err := r.directories()
	return errors.Join(err, r.closeBins(names), r.retireAll(names, keepID, names))
}

func (r Root) closeBins(names []string) (err error) {
	for _, name := range names {
		if id, isBin := strings.CutPrefix(name, binPrefix); isBin {
			err = errors.Join(err, r.do(func(all vfs.Dir) error { return closeBin(all, name, removedPrefix+id) }))
		}
	}
	return err
}

// renameUnfenced serves a file system that has no space for a bin, and so none for a new snapshot.
func (r Root) renameUnfenced(all vfs.Dir, name, retired string) error {
	if err := r.checkClaim(); err != nil {
		return err
	}
	err := all.Rename(name, retired)
	if isFull(err) {
		// Some refuse even a rename. No reader accepts the directory without its inventory, whose
		// removal frees a block.
		_ = within(all, name, func(dir vfs.Dir) error { return errors.Join(dir.Remove(inventoryName), dir.Sync()) })
		err = all.Rename(name, retired)
	}
	return err
}

func isFull(err error) bool { return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) }
