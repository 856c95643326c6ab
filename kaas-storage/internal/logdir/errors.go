package logdir

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"syscall"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// The sentinel errors of the internal packages. Package storage exports and documents them.
var (
	ErrFenced             = errors.New("fenced by a higher epoch")
	ErrStorageFull        = errors.New("storage is full")
	ErrOffsetOutOfRange   = errors.New("offset out of range")
	ErrRewritten          = errors.New("records of the log have been replaced")
	ErrRemote             = errors.New("remote storage failed")
	ErrOutOfOrderSequence = errors.New("out of order sequence number")
	ErrProducerEpoch      = errors.New("producer epoch is too old")
	ErrNoManifest         = errors.New("partition has no manifest")
	ErrDeleted            = errors.New("partition is being deleted")
	ErrMoved              = errors.New("partition has moved to another volume")
	ErrFutureVersion      = errors.New("written by a later version")
	ErrForeignVolume      = errors.New("volume belongs to another cluster")
	ErrNoIdentity         = errors.New("volume has no identity file")
	ErrNotFencing         = errors.New("this file system cannot fence")
	ErrRemovalUnnoticed   = fmt.Errorf("%w: a removed claim still passes its check", ErrNotFencing)
)

// ErrLostManifest is ErrNoManifest for a directory that has had a leader, which is damage.
var ErrLostManifest = fmt.Errorf("%w: the file is missing, although the log has had a writer", ErrNoManifest)

// NeedsRepair reports whether err is damage of a log.
func NeedsRepair(err error) bool {
	_, corrupt := errors.AsType[*CorruptionError](err)
	return corrupt || errors.Is(err, ErrLostManifest)
}

// StorageError is a failed file operation. It ends the leadership of the affected partition.
type StorageError struct {
	Op   string // what was tried, such as "sync" or "write manifest"
	Path string // directory or file, as opened
	Err  error
}

func (e *StorageError) Error() string { return fmt.Sprintf("%s %s: %v", e.Op, e.Path, e.Err) }

// Unwrap returns the file system's error.
func (e *StorageError) Unwrap() error { return e.Err }

// CorruptionError is data on disk that contradicts what was durable. It stops a takeover: nothing
// is guessed or skipped.
type CorruptionError struct {
	Dir    string // the partition's directory
	File   string // the file in it
	Offset int64  // byte position in the file; -1 for the whole file
	Cause  string
}

func (e *CorruptionError) Error() string {
	if e.Offset < 0 {
		return fmt.Sprintf("corrupt %s/%s: %s", e.Dir, e.File, e.Cause)
	}
	return fmt.Sprintf("corrupt %s/%s at byte %d: %s", e.Dir, e.File, e.Offset, e.Cause)
}

// MovedError is what Take returns for a partition that has moved. It names the new volume, and the
// epoch that identifies the directory there. It matches ErrMoved.
type MovedError struct {
	Volume string
	Epoch  Epoch
}

func (e *MovedError) Error() string {
	return fmt.Sprintf("%v: it has been on volume %s since epoch %d", ErrMoved, e.Volume, e.Epoch)
}

// Is reports whether target is ErrMoved.
func (e *MovedError) Is(target error) bool { return target == ErrMoved }

// VolumeFullError says why a volume refuses writes. It matches ErrStorageFull.
type VolumeFullError struct {
	Volume string
	// Reason has the volume as its subject: "has reached its minimum of 1 GB of free space".
	Reason string
}

func (e *VolumeFullError) Error() string {
	return fmt.Sprintf("%v: %s %s", ErrStorageFull, VolumeName(e.Volume), e.Reason)
}

// VolumeName names a volume in a message, also one without an ID.
func VolumeName(id string) string {
	if id == "" {
		return "the volume"
	}
	return "volume " + id
}

func (*VolumeFullError) Unwrap() error { return ErrStorageFull }

// IsGone reports that a name is not there, or that the directory it was in is not: for the latter
// NFS answers ESTALE.
func IsGone(err error) bool {
	return vfs.IsGone(err)
}

// NilIfGone returns err, unless IsGone matches it.
func NilIfGone(err error) error {
	if IsGone(err) {
		return nil
	}
	return err
}

// IsFull tells a full disk or an exhausted quota from other failures.
func IsFull(err error) bool {
	return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT)
}

// AsFull makes the error of a full disk match ErrStorageFull.
func AsFull(err error) error {
	if IsFull(err) && !errors.Is(err, ErrStorageFull) {
		return fmt.Errorf("%w: %w", ErrStorageFull, err)
	}
	return err
}

// AsDamage also takes a file of the log that is missing or too short for damage.
func AsDamage(err error) (damage *CorruptionError) {
	var failed *StorageError
	switch {
	case errors.As(err, &damage), !errors.As(err, &failed):
		return damage
	case errors.Is(err, fs.ErrNotExist), errors.Is(err, io.ErrUnexpectedEOF):
		return &CorruptionError{Dir: path.Dir(failed.Path), File: path.Base(failed.Path), Offset: -1, Cause: failed.Op + ": " + failed.Err.Error()}
	}
	return nil
}

// OrUnexpectedEOF returns the error of a short read.
func OrUnexpectedEOF(err error) error {
	if err == nil || errors.Is(err, io.EOF) {
		return io.ErrUnexpectedEOF
	}
	return err
}
