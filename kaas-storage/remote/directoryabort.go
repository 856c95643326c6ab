package remote

import (
	"cmp"
	"context"
	"path"
	"strings"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// AbortUploads removes what interrupted calls have left below a prefix of a store in a directory:
// temporary files and empty directories, which no listing shows. Objects stay. It does nothing for
// other stores, also those that wrap a directory.
//
// Each removal is atomic, and anyone may repeat it: a Put that is still running only fails.
// Temporary names are never used again, and a Put creates the directories that it lacks.
func AbortUploads(ctx context.Context, store Store, prefix string) error {
	d, isDirectory := store.(*directory)
	if err := CheckList(prefix, 1); err != nil || !isDirectory {
		return err
	}
	return d.wrap("abort uploads", prefix, d.run(ctx, func(fsys vfs.FS) error {
		err := removeTemporaries(fsys, path.Clean(prefix))
		removeEmpty(fsys, path.Dir(path.Clean(prefix))) // a Delete may have stopped halfway up
		return err
	}, nil))
}

func removeTemporaries(fsys vfs.FS, parent string) error {
	dir, names, err := readDir(fsys, parent)
	if vfs.IsGone(err) {
		return nil
	} else if err != nil {
		return err
	}
	defer removeEmpty(fsys, parent)
	defer dir.Close()
	for _, name := range names {
		if strings.HasSuffix(name, "/") {
			err = cmp.Or(err, removeTemporaries(fsys, path.Join(parent, name)))
		} else if strings.HasPrefix(name, temporaryPrefix) && !isIdentity(name) {
			if failed := dir.Remove(name); !vfs.IsGone(failed) {
				err = cmp.Or(err, failed)
			}
		}
	}
	return err
}
