package storage

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"strings"

	"github.com/kaas-rs/kaas/kaas-storage/internal/claim"
	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/internal/manifest"
	"github.com/kaas-rs/kaas/kaas-storage/internal/recovery"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// RemoveLog durably deletes a log or a snapshot, with its directory. path is as for OpenLog. It also
// succeeds if there is no such directory, if the log is damaged, and on a full disk. Snapshots of the
// log and its objects in a remote store stay.
//
// A writer that has the log open is fenced, even one with WithLock. Its open files keep their space
// until it closes the log, and on NFS they can make the removal fail until then.
//
// After an error or a crash, the log may be partly removed, and OpenLog then fails: with ErrDeleted,
// or on a full disk as for damage. So repeat RemoveLog until it succeeds. After that, OpenLog creates
// a new log at the same path. A log that is created there before that success may be removed too.
//
// It changes nothing if the directory also holds other files or directories (vfs.ErrNotEmpty), or if
// the log is bound to a journal. Closing a log unbinds it. After a crash, open it with Engine.OpenLog
// and then close it. The other errors are vfs.ErrName, ErrFutureVersion, *StorageError, and that of
// ctx.
func RemoveLog(ctx context.Context, filesystem vfs.FS, path string) error {
	if filesystem == nil {
		return fmt.Errorf("remove log %s: the file system is nil; pass one from vfs.OS or vfs.NewMem", path)
	}
	if err := unlessHung(ctx, func() error { return removeLogDir(ctx, filesystem, path) }); err != nil {
		return fmt.Errorf("remove log %s: %w", path, err)
	}
	return nil
}

// removeLogDir takes the steps of DestroyPartition: it makes the highest possible claim, removes
// the files, and then removes that claim and the directory. The first step is atomic, and no writer
// can take over after it. Any process can repeat the others.
//
// The directory itself must go. A new log at the same path starts at the lowest epoch again, so in
// the same directory a late call of an old writer could replace the new manifest. After the
// removal, that writer's handle leads only to the removed directory. Renaming the directory away
// would take a single step, but a rename that arrives late would hit the next log.
func removeLogDir(ctx context.Context, filesystem vfs.FS, dir string) error {
	if err := context.Cause(ctx); err != nil {
		return err
	}
	if !fs.ValidPath(dir) || dir == "." {
		return vfs.ErrName
	}
	parent, err := filesystem.OpenDir(path.Dir(dir))
	if logdir.IsGone(err) {
		return nil
	}
	if err != nil {
		return &StorageError{Op: "open directory", Path: path.Dir(dir), Err: err}
	}
	defer parent.Close()
	return destroyPartition(ctx, nil, parent, path.Base(dir), func(log vfs.Dir) error { return prepareRemoval(ctx, log) })
}

// prepareRemoval runs before each attempt of destroyPartition. It refuses what RemoveLog must not
// delete, and then removes the probes that crashed calls of OpenLog have left. A probe is a
// temporary directory that tests whether the file system fences.
func prepareRemoval(ctx context.Context, dir vfs.Dir) error {
	entries, err := dir.List()
	if err != nil {
		return &StorageError{Op: "list", Path: dir.Path(), Err: err}
	}
	for _, entry := range entries {
		if !belongsToLog(entry) {
			return fmt.Errorf("%w: %q is not part of a log, so move or remove it first", vfs.ErrNotEmpty, entry.Name)
		}
	}
	if err := checkUnbound(dir); err != nil {
		return err
	}
	// If a file call has hung and ctx has ended, RemoveLog has already returned. Its caller may
	// since have repeated it and created a new log, which dir may now be. So nothing may be
	// removed.
	if err := context.Cause(ctx); err != nil {
		return err
	}
	for _, entry := range entries {
		if !claim.IsProbe(entry) {
			continue
		}
		if err := logdir.NilIfGone(dir.Rmdir(entry.Name)); err != nil {
			return &StorageError{Op: "remove probe", Path: dir.Path(), Err: err}
		}
	}
	return nil
}

func belongsToLog(entry vfs.Entry) bool {
	// NFS and FUSE give these names to removed files that are still open.
	hidden := strings.HasPrefix(entry.Name, ".nfs") || strings.HasPrefix(entry.Name, ".fuse_hidden")
	return logdir.IsOfLog(entry) || claim.IsProbe(entry) || (!entry.IsDir && (hidden || entry.Name == writerLockName))
}

// checkUnbound fails for a log that is bound to a journal, because only that journal could fence
// its writer. A log with a damaged manifest passes the check, or nothing could remove it.
func checkUnbound(dir vfs.Dir) error {
	_, m, err := manifest.ReadHighestOutline(dir)
	var damage *CorruptionError
	switch {
	case errors.As(err, &damage):
		return nil
	case err == nil && m != nil && m.Journal != nil:
		return fmt.Errorf("%w; RemoveLog can remove it once it is closed", recovery.ErrNeedsVolume)
	}
	return err
}
