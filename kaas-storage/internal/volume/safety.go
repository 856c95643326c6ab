package volume

import (
	"errors"
	"path"
	"sync/atomic"

	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-storage/internal/claim"
	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// This file guards against two ways in which a file system can mislead a leader:
//
//   - It may not fence, so that two leaders could both acknowledge records. CheckFencing tests
//     that, and NoteNotFencing records the proofs that turn up later.
//   - It may report a name as missing that exists, because the mount is dead or a lookup is cached.
//     A caller would then take a partition for deleted. CheckMounted and the functions after it
//     confirm such an answer.

// fencingState is what is known about whether the claims of a volume fence.
type fencingState struct {
	allowUnsafe bool                  // the volume is used even if it does not fence
	probed      atomic.Bool           // the probe has passed, or its failure is tolerated
	failure     atomic.Pointer[error] // see FencingError
	logged      atomic.Bool           // WarnIfNotFencing has logged a failure
}

// FencingError returns the last proof that the volume does not fence, an error that matches
// ErrNotFencing, or nil.
func (v *Volume) FencingError() error {
	if failure := v.fencing.failure.Load(); failure != nil {
		return *failure
	}
	return nil
}

// NoteNotFencing records a proof that the volume does not fence. It returns that error, or nil if
// allowUnsafe tolerates it.
func (v *Volume) NoteNotFencing(failure error) error {
	if v.FS == nil {
		// Partitions whose volume is unknown all share the Volume without an FS. The failure
		// concerns only one of their file systems, so it is not recorded.
		return failure
	}
	v.fencing.failure.Store(&failure)
	// Unless the failure is tolerated, the next CheckFencing runs the probe again.
	v.fencing.probed.Store(v.fencing.allowUnsafe)
	if v.fencing.allowUnsafe {
		return nil
	}
	return failure
}

// RemoveClaim calls claim.Remove. A removal that goes unnoticed proves that the volume does not
// fence, so that error goes through NoteNotFencing.
func (v *Volume) RemoveClaim(dir vfs.Dir, name string) error {
	err := claim.Remove(dir, name)
	if errors.Is(err, logdir.ErrRemovalUnnoticed) {
		return v.NoteNotFencing(err)
	}
	return err
}

// CheckFencing probes whether the removal of a claim is noticed on this volume. It does nothing
// once the probe has passed, until NoteNotFencing records a failure that is not tolerated.
func (v *Volume) CheckFencing() error {
	if v.fencing.probed.Load() {
		return nil
	}
	root, err := v.FS.OpenDir(".")
	if err != nil {
		return &logdir.StorageError{Op: "open volume", Path: ".", Err: vfs.MountError(err)}
	}
	defer root.Close()
	switch err := claim.CheckFencing(root); {
	case errors.Is(err, logdir.ErrNotFencing):
		return v.NoteNotFencing(err)
	case err != nil:
		return err
	}
	v.fencing.failure.Store(nil)
	v.fencing.probed.Store(true)
	return nil
}

// WarnIfNotFencing logs, once for each volume, a failure that AllowUnsafe has let pass.
func (v *Volume) WarnIfNotFencing(log *zerolog.Logger) {
	err := v.FencingError()
	if err == nil || !v.fencing.allowUnsafe {
		return
	}
	alreadyLogged := v.fencing.logged.Swap(true)
	if !alreadyLogged {
		log.Error().Err(err).Str("volume", v.ID).
			Msg("volume does not fence, and is used because unsafe storage is allowed: acknowledged records can be lost")
	}
}

// CheckMounted returns nil while the volume can be reached, vfs.ErrMountLost if its mount is dead,
// and another error if that is unknown.
func (v *Volume) CheckMounted() error {
	root, err := v.FS.OpenDir(".")
	if err != nil {
		return vfs.MountError(err)
	}
	defer root.Close()
	return vfs.CheckMounted(root, identityName)
}

// OpenDir opens a directory of the volume. Like the result (see Guard), it reports a name as
// missing only while the volume is mounted.
func (v *Volume) OpenDir(path string) (vfs.Dir, error) {
	dir, err := v.FS.OpenDir(path)
	if err == nil {
		return v.Guard(dir), nil
	}
	if logdir.IsGone(err) {
		if lost := v.CheckMounted(); lost != nil {
			return nil, &logdir.StorageError{Op: "open directory", Path: path, Err: lost}
		}
	}
	return nil, err
}

// Guard makes dir report a name as missing only while the volume is mounted.
func (v *Volume) Guard(dir vfs.Dir) vfs.Dir {
	if v.FS == nil {
		return dir
	}
	return vfs.Guard(dir, v.CheckMounted)
}

// UnlessMissing is for callers to whom a missing directory is no failure. err is the error of
// opening the directory at. The result is nil if a fresh listing confirms that the directory does
// not exist, and otherwise err in a *StorageError.
//
// The failed open alone is no proof, because a client can answer it from its cache. On that
// evidence, a sweep could remove a journal that the directory's partition still needs.
func (v *Volume) UnlessMissing(at string, err error) error {
	if logdir.IsGone(err) {
		if missing, _ := v.Lacks(at); missing {
			return nil
		}
	}
	return &logdir.StorageError{Op: "open directory", Path: at, Err: err}
}

// Lacks reports whether a fresh listing lacks the directory, or one above it.
func (v *Volume) Lacks(at string) (bool, error) {
	parent, err := v.OpenDir(path.Dir(at))
	if logdir.IsGone(err) && path.Dir(at) != "." {
		return v.Lacks(path.Dir(at))
	}
	if err != nil {
		return false, err
	}
	defer parent.Close()
	listed, err := logdir.IsListed(parent, path.Base(at))
	return err == nil && !listed, err
}
