package storage

// A deletion must first stop every writer, and only then remove files. Its steps are:
//
//  1. Make the deletion claim, which keeps new leaders out (claimForDeletion).
//  2. Remove the other claims, which fences the present leader (removeOtherClaims).
//  3. Fence the partition's journal, because a bound leader checks that journal's claim instead of
//     its own (fenceBoundJournal).
//  4. Remove the manifests, and then the other files (removeLog, which also calls steps 2 and 3).
//  5. Remove the marker of a move, the deletion claim and the directory.
//
// Any step may be repeated, by this process or by another one. Only the newest manifest says which
// journal to fence, and journals can be found only through the volume, so there are these cases:
//
//	the manifest        with the volume     without it
//	names no journal    fence none          fence none
//	names a journal     fence that one      fail with ErrNeedsVolume
//	is unreadable       fence all           fence none
//	is lost             fence all           fence none
//
// A manifest counts as lost if there is a leader's claim but no manifest. Step 2 removes that
// evidence, so it handles the last case itself (fenceUnknownJournal).

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"github.com/kaas-rs/kaas/kaas-storage/internal/journal"
	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/internal/manifest"
	"github.com/kaas-rs/kaas/kaas-storage/internal/recovery"
	"github.com/kaas-rs/kaas/kaas-storage/internal/volume"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// DestroyPartition deletes a partition's directory under parent. It can be interrupted at any
// point, and any process can finish it. It first makes the deletion claim, which is above every
// epoch, so that no takeover succeeds any more. It then fences the leader and removes the files.
//
// The caller must first raise the cluster's epoch floor (see InitPartition) above HighestEpoch, so
// that a new topic of the same name starts above it.
//
// If a former leader creates a file meanwhile, the removal starts again, a limited number of times
// and only until ctx ends. A file that keeps coming back, or is not the engine's, results in
// vfs.ErrNotEmpty.
//
// A partition that is bound to a journal needs Volume.DestroyPartition.
func DestroyPartition(ctx context.Context, parent vfs.Dir, name string) error {
	return destroyPartition(ctx, nil, parent, name, nil)
}

// DestroyPartition is like the package's DestroyPartition, for a partition that may be bound to a
// journal in the volume's root. It fences that journal too.
func (v *Volume) DestroyPartition(ctx context.Context, parent vfs.Dir, name string) error {
	if v == nil {
		return DestroyPartition(ctx, parent, name)
	}
	return destroyPartition(ctx, v.core, parent, name, nil)
}

// destroyPartition repeats destroyOnce while other processes disturb it. v is nil if the volume is
// unknown. prepare, which may be nil, is called before each attempt changes the directory, and can
// refuse the deletion with an error.
func destroyPartition(ctx context.Context, v *volume.Volume, parent vfs.Dir, name string, prepare func(vfs.Dir) error) error {
	if err := context.Cause(ctx); err != nil {
		return fmt.Errorf("delete partition: %w", err)
	}
	for try := 1; ; try++ {
		err := destroyOnce(v, parent, name, prepare)
		// Each of these errors can come from another process that changes the directory meanwhile.
		again := errors.Is(err, vfs.ErrNotEmpty) || errors.Is(err, fs.ErrExist) || errors.Is(err, ErrDeleted) || logdir.IsGone(err)
		if !again || try == destroyTries {
			return err
		}
		if ctx.Err() != nil {
			return errors.Join(err, context.Cause(ctx))
		}
	}
}

// destroyTries is more than the leaders and other deleters that can be at work on one partition.
const destroyTries = 16

// destroyOnce is one attempt to delete a partition. It fails when another process removes the
// directory, or adds to it, meanwhile.
func destroyOnce(v *volume.Volume, parent vfs.Dir, name string, prepare func(vfs.Dir) error) error {
	dir, err := parent.OpenDir(name)
	if logdir.IsGone(err) {
		return syncRemoval(parent) // the process that removed it may not have synced yet
	}
	if err != nil {
		return &StorageError{Op: "open", Path: parent.Path() + "/" + name, Err: err}
	}
	if prepare != nil {
		if err := prepare(dir); err != nil {
			return errors.Join(err, dir.Close())
		}
	}
	err = emptyPartition(v, dir)
	if closed := dir.Close(); err == nil && closed != nil {
		err = closed
	}
	if err != nil {
		return fmt.Errorf("delete partition: %w", err)
	}
	if err := parent.Rmdir(name); err != nil && !logdir.IsGone(err) {
		return &StorageError{Op: "remove directory", Path: parent.Path() + "/" + name, Err: err}
	}
	return syncRemoval(parent)
}

// syncRemoval makes the removal of a directory from parent durable.
func syncRemoval(parent vfs.Dir) error {
	if err := parent.Sync(); err != nil && !logdir.IsGone(err) {
		return &StorageError{Op: "sync directory", Path: parent.Path(), Err: err}
	}
	return nil
}

// emptyPartition removes everything from a partition's directory, in the order of the steps above.
// The deletion claim goes last, because it keeps takeovers out.
func emptyPartition(v *volume.Volume, dir vfs.Dir) error {
	err := claimForDeletion(v, dir)
	if logdir.IsFull(err) {
		// Not even the claim fits, so the files go first. A takeover that finds space meanwhile can
		// only lead what is being deleted, until the second call of removeLog fences it.
		if err = removeLog(v, dir); err == nil {
			err = claimForDeletion(v, dir)
		}
	}
	// If the claim still does not fit, the deletion goes on without it, because the removal of the
	// directory fences too.
	if err != nil && !logdir.IsFull(err) {
		return err
	}
	if err := removeLog(v, dir); err != nil {
		return err
	}
	if err := removeMoved(dir); err != nil {
		return err
	}
	if err := dir.Rmdir(logdir.ClaimName(logdir.ClaimDeleted)); err != nil && !logdir.IsGone(err) {
		return &StorageError{Op: "remove claim", Path: dir.Path(), Err: err}
	}
	return nil
}

// claimForDeletion makes the deletion claim unless it exists. On a full volume it makes room by
// giving up the reserve file of v, unless v is nil.
func claimForDeletion(v *volume.Volume, dir vfs.Dir) error {
	mkdir := func() error {
		if err := dir.Mkdir(logdir.ClaimName(logdir.ClaimDeleted)); err != nil && !errors.Is(err, fs.ErrExist) {
			return &StorageError{Op: "make claim", Path: dir.Path(), Err: err}
		}
		return nil
	}
	if v == nil {
		return mkdir()
	}
	return v.RetryWhenFull(mkdir)
}

// removeLog removes the leaders' claims, then the manifests, then the other files. Each step is
// synced before the next, so a crash leaves no manifest whose files are missing.
func removeLog(v *volume.Volume, dir vfs.Dir) error {
	names, err := removeOtherClaims(v, dir)
	if err != nil {
		return err
	}
	if err := fenceBoundJournal(v, dir, names); err != nil {
		return err
	}
	manifests := func(name string) bool { _, ok := logdir.ParseManifest(name); return ok }
	allFiles := func(string) bool { return true }
	for _, kind := range []func(string) bool{manifests, allFiles} {
		if err := removeFiles(dir, kind); err != nil {
			return err
		}
		if err := dir.Sync(); err != nil {
			return &StorageError{Op: "sync directory", Path: dir.Path(), Err: err}
		}
	}
	return nil
}

// removeOtherClaims removes every claim except the deletion claim, and returns the first listing
// that shows no other. It must list again after a removal, as a new leader does: a takeover that
// listed before the deletion claim existed may have made its claim since.
func removeOtherClaims(v *volume.Volume, dir vfs.Dir) (*logdir.Listing, error) {
	// The deletion claim must be durable before a leader's claim is removed. A crash could otherwise
	// keep only the removal, and leave that epoch free for a second takeover.
	if err := dir.Sync(); err != nil {
		return nil, &StorageError{Op: "sync directory", Path: dir.Path(), Err: err}
	}
	for {
		names, err := logdir.List(dir)
		if err != nil {
			return nil, err
		}
		if err := fenceUnknownJournal(v, names); err != nil {
			return nil, err
		}
		others := 0
		for _, number := range names.Claims {
			if number == logdir.ClaimDeleted {
				continue
			}
			others++
			if err := dir.Rmdir(logdir.ClaimName(number)); err != nil && !logdir.IsGone(err) {
				return nil, &StorageError{Op: "remove claim", Path: dir.Path(), Err: err}
			}
		}
		if err := dir.Sync(); err != nil {
			return nil, &StorageError{Op: "sync directory", Path: dir.Path(), Err: err}
		}
		if others == 0 {
			return names, nil
		}
	}
}

// fenceBoundJournal is step 3, and follows the table at the top of this file. names must have been
// listed after the claims were removed, because until then a leader can bind to a journal with a
// new manifest. v is nil if the volume is unknown.
func fenceBoundJournal(v *volume.Volume, dir vfs.Dir, names *logdir.Listing) error {
	if len(names.Manifests) == 0 {
		// Manifests are removed only after this step, so an earlier attempt has fenced any journal.
		// If they were lost instead, fenceUnknownJournal has done it.
		return nil
	}
	m, err := manifest.ReadOutline(dir, names.Manifests[len(names.Manifests)-1])
	switch {
	case logdir.IsGone(err):
		return err // another deleter is ahead: begin again
	case err == nil && m.Journal == nil:
		return nil
	case v == nil && err == nil:
		return fmt.Errorf("%s: %w", dir.Path(), recovery.ErrNeedsVolume)
	case v == nil:
		return nil // the manifest is unreadable, and journals cannot be found without a volume
	case err == nil:
		// The manifest names a journal. WithFenced fences it, and nothing more is needed of it.
		err = recovery.JournalPlace{Volume: v, Root: "."}.WithFenced(m.Journal.Name, func(*journal.Fenced) error { return nil })
		if damage := (*CorruptionError)(nil); errors.As(err, &damage) {
			return nil // the journal is lost, and its claim with it
		}
		return err
	}
	return fenceAllJournals(v) // The manifest is unreadable, and could name any journal.
}

// fenceUnknownJournal stops a leader whose manifest is lost, and so could have named any journal.
// Only its claim shows that there may be such a leader, so names is listed before that is removed.
func fenceUnknownJournal(v *volume.Volume, names *logdir.Listing) error {
	// No leader has epoch 0, which FencePartition claims in an empty directory.
	ofLeader := func(number uint32) bool { return number != 0 && number != logdir.ClaimDeleted }
	if v == nil || len(names.Manifests) > 0 || !slices.ContainsFunc(names.Claims, ofLeader) {
		return nil
	}
	return fenceAllJournals(v)
}

func fenceAllJournals(v *volume.Volume) error {
	root, err := v.OpenDir(".")
	if err != nil {
		return &StorageError{Op: "open volume", Path: ".", Err: err}
	}
	defer root.Close()
	return recovery.FenceJournals(root)
}

// removeMoved removes the marker that names the volume to which the partition has moved. The marker
// outlasts the files, because it tells other processes that the log has moved and is not lost.
func removeMoved(dir vfs.Dir) error {
	names, err := logdir.List(dir)
	if err != nil || names.Moved == nil {
		return err
	}
	name := logdir.MovedName(names.Moved.Epoch, names.Moved.Volume)
	if err := dir.Rmdir(name); err != nil && !logdir.IsGone(err) {
		return &StorageError{Op: "remove", Path: dir.Path() + "/" + name, Err: err}
	}
	return nil
}

func removeFiles(dir vfs.Dir, wanted func(name string) bool) error {
	entries, err := dir.List()
	if err != nil {
		return &StorageError{Op: "list", Path: dir.Path(), Err: err}
	}
	for _, entry := range entries {
		if entry.IsDir || !wanted(entry.Name) {
			continue
		}
		if err := dir.Remove(entry.Name); err != nil && !logdir.IsGone(err) {
			return &StorageError{Op: "remove", Path: dir.Path() + "/" + entry.Name, Err: err}
		}
	}
	return nil
}
