package clusterdir

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"slices"
	"strings"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// contents lists what Move carries from the root of a cluster directory. The other entries belong
// to the volume (identity file, reserve) or to its file server (.snapshot, lost+found).
func contents(root vfs.Dir) ([]vfs.Entry, error) {
	entries, err := root.List()
	return slices.DeleteFunc(entries, func(e vfs.Entry) bool {
		return e.Name == IdentityName || e.Name == "lost+found" || strings.HasPrefix(e.Name, ".")
	}), err
}

// lister is contents for the root, and vfs.Dir.List below it.
type lister func(vfs.Dir) ([]vfs.Entry, error)

func eachEntry(dir vfs.Dir, list lister, visit func(vfs.Entry) error) error {
	entries, err := list(dir)
	if err != nil {
		return err
	}
	for _, entry := range entries {
		if err := visit(entry); err != nil {
			return err
		}
	}
	return nil
}

func inDir(parent vfs.Dir, name string, work func(vfs.Dir) error) error {
	dir, err := parent.OpenDir(name)
	if err != nil {
		return err
	}
	return errors.Join(work(dir), dir.Close())
}

// copyTree copies durably. It calls check before each entry.
func copyTree(from, to vfs.Dir, list lister, check func() error) error {
	err := eachEntry(from, list, func(entry vfs.Entry) error {
		if err := check(); err != nil {
			return err
		}
		if !entry.IsDir {
			return copyFile(from, to, entry.Name)
		}
		if err := to.Mkdir(entry.Name); err != nil {
			return err
		}
		return inDir(from, entry.Name, func(from vfs.Dir) error {
			return inDir(to, entry.Name, func(to vfs.Dir) error {
				return copyTree(from, to, vfs.Dir.List, check)
			})
		})
	})
	if err != nil {
		return err
	}
	return to.Sync()
}

func copyFile(from, to vfs.Dir, name string) error {
	source, err := from.Open(name)
	if err != nil {
		return err
	}
	source = vfs.Direct(source)
	defer source.Close()
	size, err := source.Size()
	if err != nil {
		return err
	}
	target, err := to.Create(name)
	if err != nil {
		return err
	}
	_, err = io.CopyN(io.NewOffsetWriter(target, 0), io.NewSectionReader(source, 0, size), size)
	if err == nil {
		err = target.Sync()
	}
	return errors.Join(err, target.Close())
}

// emptyTree removes the entries of dir durably. It calls check before each one.
func emptyTree(dir vfs.Dir, list lister, check func() error) error {
	err := eachEntry(dir, list, func(entry vfs.Entry) error {
		if err := check(); err != nil {
			return err
		}
		if !entry.IsDir {
			return dir.Remove(entry.Name)
		}
		err := inDir(dir, entry.Name, func(dir vfs.Dir) error { return emptyTree(dir, vfs.Dir.List, check) })
		if err != nil {
			return err
		}
		return dir.Rmdir(entry.Name)
	})
	if err != nil {
		return err
	}
	return dir.Sync()
}

// unchangedDuring runs work, and returns ErrInUse if a name below root was added or removed
// meanwhile. Names are enough: brokers' heartbeats and claims are both names.
func unchangedDuring(root vfs.Dir, work func() error) error {
	before, after := map[string]bool{}, map[string]bool{}
	err := collectPaths(root, contents, before)
	if err == nil {
		err = work()
	}
	if err == nil {
		err = collectPaths(root, contents, after)
	}
	switch {
	case errors.Is(err, fs.ErrNotExist): // it was listed a moment ago
		return fmt.Errorf("%w: %w", ErrInUse, err)
	case err == nil && !maps.Equal(before, after):
		return ErrInUse
	}
	return err
}

func collectPaths(dir vfs.Dir, list lister, paths map[string]bool) error {
	return eachEntry(dir, list, func(entry vfs.Entry) error {
		paths[join(dir.Path(), entry.Name)] = true
		if !entry.IsDir {
			return nil
		}
		return inDir(dir, entry.Name, func(dir vfs.Dir) error { return collectPaths(dir, vfs.Dir.List, paths) })
	})
}
