package filemodes

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"
)

// markerName names an empty file which says that a broker has shared its user's files on a volume,
// and has created no private ones since. Each broker has its own, because in a rolling restart the
// others still create private files after the first one has walked the volume.
//
// A missing marker only makes the next start walk the volume again.
func markerName(node int32) string { return fmt.Sprintf(".kaas-shared.%d.%d", node, os.Geteuid()) }

// Unmark makes a broker walk the volume at its next start with group access.
func Unmark(dir string, node int32) error {
	if err := os.Remove(filepath.Join(dir, markerName(node))); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// ChangedSince reports whether another program has set the owner or mode of a volume's files since
// a time. The broker's marker shows that, because kaas neither links it nor changes it later.
func ChangedSince(dir string, node int32, since time.Time) bool {
	info, err := os.Stat(filepath.Join(dir, markerName(node)))
	return err == nil && changeTime(info).After(since) && changeTime(info).Sub(info.ModTime()) > time.Second
}

func shareOnce(ctx context.Context, dir string, node int32, isOurs func(fs.FS, fs.DirEntry) bool) (changed int, err error) {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return 0, err
	}
	defer root.Close()
	entries, err := fs.ReadDir(root.FS(), ".")
	if err != nil {
		return 0, err
	}
	has := func(name string) bool {
		return slices.ContainsFunc(entries, func(entry fs.DirEntry) bool { return entry.Name() == name })
	}
	// An older release without group access leaves the marker, and so does a copy of the volume.
	isPrivate := func(entry fs.DirEntry) bool {
		mode, _ := modeToShare(entry) // it may just have been removed
		return mode != 0 && isOurs(root.FS(), entry)
	}
	marker := markerName(node)
	if has(marker) && !slices.ContainsFunc(entries, isPrivate) {
		return 0, nil
	}
	_ = root.Remove(marker) // an interrupted walk must be repeated
	changed, err = share(ctx, root, isOurs)
	// The mount point of a missing volume must stay empty. On a full one, the next start walks again.
	if err == nil && has(".kaas-volume.json") && root.WriteFile(marker, nil, sharedFile) == nil {
		_ = root.Chmod(marker, sharedFile)
	}
	return changed, err
}
