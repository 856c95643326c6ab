package vfs

import (
	"errors"
	"io/fs"
	"path"
	"syscall"
)

// Errors that callers can test for. Implementations wrap them in *fs.PathError together with the
// operation and the path. All other errors are the system's: errors.Is works with fs.ErrExist,
// fs.ErrNotExist, fs.ErrClosed, syscall.ENOSPC, syscall.EROFS, syscall.EMFILE and their like on all
// implementations.
var (
	// ErrName is a name that is not a single path element, or a path that does not consist of such
	// names. Its text states the rule.
	ErrName = errors.New(`not a valid file name: use a path like "orders" or "shop/orders", relative to the directory given to vfs.OS, ` +
		`without "./", "..", backslashes, NUL, or a leading, trailing or double slash`)
	// ErrUnlinked is a held directory that has been removed.
	ErrUnlinked = errors.New("held directory has been removed")
	// ErrMountLost is a mount that was evicted, withdrawn or has lost its client process. It
	// matches none of the errors that mean "deleted"; see Guard.
	ErrMountLost = errors.New("the volume is no longer mounted, or its mount is dead")
	// ErrNotEmpty is the removal of a directory that has entries.
	ErrNotEmpty error = syscall.ENOTEMPTY
	// ErrUnsupported is the real file system on a system other than Linux, except for APFS on macOS.
	ErrUnsupported = errors.New("durable storage needs Linux")
	// ErrLimit is a file larger than its reader allows.
	ErrLimit = errors.New("file is larger than allowed")
	// ErrStaleSize is a file whose end cannot be read through this mount; see Direct.
	ErrStaleSize = errors.New("the kernel keeps an old size of the file, and reads no further. " +
		"Mount the file system again, without FUSE's write-back cache")
	// ErrNotReplaced is a failure before the file was touched.
	ErrNotReplaced = errors.New("the file was not replaced")
)

func pathError(operation, directory, name string, err error) error {
	return &fs.PathError{Op: operation, Path: path.Join(directory, name), Err: ExplainDelegationError(err)}
}

// IsGone reports whether err says that a file or directory does not exist. On NFS, one that another
// machine has removed is a stale handle.
func IsGone(err error) bool { return errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ESTALE) }
