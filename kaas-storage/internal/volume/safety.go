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

// NoteNotFencing records a failure, and returns it unless the volume is to be used regardless.
func (v *Volume) NoteNotFencing(failure error) error {
	if v.FS == nil {
		return failure // this Volume stands for all unknown volumes, and only one of them has failed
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
	if err := v.FencingError(); err != nil && v.fencing.allowUnsafe && !v.fencing.logged.Swap(true) {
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

// OpenDir opens a directory of the volume.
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

// UnlessMissing returns err, an error of opening a directory, unless a fresh listing confirms that
// the directory does not exist.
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
