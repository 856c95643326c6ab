package filemodes

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
	"syscall"

	"github.com/google/uuid"
)

// SnapshotsDir is the directory of a volume's snapshots. Sharing does not look into it: it is large,
// and the files of a snapshot never change.
const SnapshotsDir = ".kaas-snapshots"

// ShareVolume gives the group access to the private files that this user has created on a volume,
// and returns their number. Files that are not kaas's stay as they are. The error is the first of
// the failures; it does not stop the rest.
//
// Atomic? Each chmod is. Repeatable? Yes, and every start repeats it, because an older release may
// have run since. Other writers? They only create and remove files, and a mode changes no content.
// Names again? A new file of the same name gets the mode that it should have anyway.
func ShareVolume(ctx context.Context, dir string) (changed int, err error) {
	return share(ctx, dir, isOnVolume)
}

// ShareClusterDir is ShareVolume for a cluster directory outside the data directory.
func ShareClusterDir(ctx context.Context, dir string) (changed int, err error) {
	return share(ctx, dir, func(_ fs.FS, entry fs.DirEntry) bool {
		name := entry.Name()
		if entry.IsDir() {
			return !isForeign(name)
		}
		return strings.HasPrefix(name, ".kaas-") || strings.HasPrefix(name, "peer.") || strings.HasSuffix(name, ".json")
	})
}

// isForeign reports whether a directory belongs to the file system, as .snapshot does.
func isForeign(name string) bool {
	return name == "lost+found" || strings.HasPrefix(name, ".") && !strings.HasPrefix(name, ".kaas-")
}

// isOnVolume reports whether an entry of a volume's root is kaas's.
func isOnVolume(root fs.FS, entry fs.DirEntry) bool {
	name := entry.Name()
	if strings.HasPrefix(name, ".kaas-") || strings.HasPrefix(name, "__cluster") {
		return true
	}
	if !entry.IsDir() || name == "lost+found" || strings.HasPrefix(name, ".") {
		return false
	}
	ids, err := fs.ReadDir(root, name)
	return err == nil && !slices.ContainsFunc(ids, func(id fs.DirEntry) bool { return uuid.Validate(id.Name()) != nil })
}

func share(ctx context.Context, dir string, isOurs func(fs.FS, fs.DirEntry) bool) (changed int, failure error) {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return 0, err
	}
	defer root.Close()
	note := func(err error) {
		if !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, syscall.ESTALE) { // removed by a broker
			failure = cmp.Or(failure, err)
		}
	}
	err = fs.WalkDir(root.FS(), ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			note(err)
		case name == "." || path.Dir(name) != "." || isOurs(root.FS(), entry):
			done, err := shareEntry(root, name, entry)
			if note(err); done {
				changed++
			}
			if name == SnapshotsDir && entry.IsDir() {
				return fs.SkipDir
			}
		case entry.IsDir():
			return fs.SkipDir
		}
		return ctx.Err()
	})
	return changed, cmp.Or(err, failure)
}

// shareEntry changes only the modes that a broker without group access gives.
func shareEntry(root *os.Root, name string, entry fs.DirEntry) (changed bool, err error) {
	info, err := entry.Info()
	if err != nil {
		return false, err
	}
	if uid, _ := Owner(info); uid != os.Geteuid() {
		return false, nil
	}
	var mode fs.FileMode
	switch {
	case info.IsDir() && info.Mode().Perm() == privateDir:
		mode = info.Mode() | sharedDir // keeps the setgid bit of fsGroup
	case info.Mode() == privateFile:
		mode = sharedMode(entry.Name())
	default:
		return false, nil
	}
	err = root.Chmod(name, mode)
	return err == nil, err
}
