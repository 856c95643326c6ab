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
// the failures; it does not stop the rest. After one complete walk by a broker, it reads only the
// volume's root.
//
// It is safe beside other writers, and can be repeated: a mode changes no content, and a new file
// of the same name gets the mode that it should have anyway.
func ShareVolume(ctx context.Context, dir string, node int32) (changed int, err error) {
	return shareOnce(ctx, dir, node, isOnVolume)
}

// ShareClusterDir is ShareVolume for a cluster directory outside the data directory.
func ShareClusterDir(ctx context.Context, dir string, node int32) (changed int, err error) {
	return shareOnce(ctx, dir, node, func(_ fs.FS, entry fs.DirEntry) bool {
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

func share(ctx context.Context, root *os.Root, isOurs func(fs.FS, fs.DirEntry) bool) (changed int, failure error) {
	note := func(err error) {
		if !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, syscall.ESTALE) { // removed by a broker
			failure = cmp.Or(failure, err)
		}
	}
	err := fs.WalkDir(root.FS(), ".", func(name string, entry fs.DirEntry, err error) error {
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

func shareEntry(root *os.Root, name string, entry fs.DirEntry) (changed bool, err error) {
	mode, err := modeToShare(entry)
	if mode == 0 {
		return false, err
	}
	err = root.Chmod(name, mode)
	return err == nil, err
}

// modeToShare is 0 unless the entry is this user's, with a mode that a broker without group access
// gives.
func modeToShare(entry fs.DirEntry) (fs.FileMode, error) {
	info, err := entry.Info()
	if err != nil {
		return 0, err
	}
	switch uid, _ := Owner(info); {
	case uid != os.Geteuid():
	case info.IsDir() && info.Mode().Perm() == privateDir:
		return info.Mode() | sharedDir, nil // keeps the setgid bit of fsGroup
	case info.Mode() == privateFile:
		return sharedMode(entry.Name()), nil
	}
	return 0, nil
}
