package logtool

import (
	"fmt"
	"slices"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/internal/manifest"
	"github.com/kaas-rs/kaas/kaas-storage/internal/recovery"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// DirState is the state of a partition's directory, as its file names show it. Restored volumes may
// hold several directories of one partition, from different times.
type DirState struct {
	// Highest is the highest epoch of any name, NoEpoch when there is none.
	Highest storage.Epoch
	// Deleted means that the directory's removal had begun.
	Deleted bool
	// HasManifest and HasSegments say which files there are.
	HasManifest, HasSegments bool
}

// ReadDirState lists a partition's directory. It changes nothing.
func ReadDirState(dir vfs.Dir) (DirState, error) {
	names, err := logdir.List(dir)
	if err != nil {
		return DirState{}, err
	}
	return DirState{
		Highest: names.Highest, Deleted: names.HighestClaim() == logdir.ClaimDeleted, HasManifest: len(names.Manifests) > 0,
		HasSegments: slices.ContainsFunc(names.Segments, func(s logdir.SegmentName) bool { return s.Suffix == logdir.LogSuffix }),
	}, nil
}

// BoundJournal returns the name of the journal that a partition is bound to, or "". The segments of
// a bound partition can lack acknowledged records until it has been taken over.
func BoundJournal(dir vfs.Dir) (name string, err error) {
	_, m, err := manifest.ReadHighestOutline(dir)
	if err != nil || m == nil || m.Journal == nil {
		return "", err
	}
	return m.Journal.Name, nil
}

// ReadMirrorState returns the mirror state at a partition's recovery point. It changes nothing.
//
// Errors: ErrNoManifest, ErrDeleted, ErrFutureVersion, *CorruptionError, *StorageError.
func ReadMirrorState(dir vfs.Dir) (storage.MirrorState, error) {
	_, m, err := manifest.ReadHighestOutline(dir)
	if err != nil {
		return storage.MirrorState{}, err
	}
	if m == nil {
		return storage.MirrorState{}, fmt.Errorf("%s: %w", dir.Path(), storage.ErrNoManifest)
	}
	return storage.MirrorState(m.Mirror.State()), nil
}

// UndoMove lets the old directory of a moved partition be taken over again. It is only for restored
// volumes on which the new directory has never had a leader. Otherwise two logs would exist.
//
// The move has renamed its leader's claim to a marker that names the new volume. UndoMove renames
// that back, and a repetition only syncs. It fences nobody, so all brokers must be stopped.
func UndoMove(dir vfs.Dir) error {
	names, err := logdir.List(dir)
	if err != nil {
		return err
	}
	if moved := names.Moved; moved != nil {
		err = dir.Rename(logdir.MovedName(moved.Epoch, moved.Volume), logdir.ClaimName(logdir.ClaimNumber(moved.Epoch)))
	}
	if err == nil {
		err = dir.Sync()
	}
	if err != nil {
		return &storage.StorageError{Op: "undo move", Path: dir.Path(), Err: err}
	}
	return nil
}

// FenceJournals fences every journal in the storage.JournalDir of root, so that no leader acknowledges
// anything more without a check of its partition's own claim.
func FenceJournals(root vfs.Dir) error { return recovery.FenceJournals(root) }
