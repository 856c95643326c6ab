package fitness

import (
	"errors"
	"syscall"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// classify returns the state that an error suggests, and the error without its path, which could
// name a topic.
func classify(err error) (State, error) {
	errno, isErrno := errors.AsType[syscall.Errno](err)
	switch {
	case errors.Is(err, vfs.ErrMountLost):
		return Dead, vfs.ErrMountLost
	case !isErrno:
		return Healthy, nil
	}
	switch errno {
	case syscall.EIO, syscall.EACCES, syscall.ECONNABORTED: // any client; evicted by CephFS; aborted FUSE
		return Dead, errno
	case syscall.ENOSPC, syscall.EDQUOT, syscall.EMFILE, // these would follow a partition to its next leader
		syscall.ENOENT, syscall.EEXIST, syscall.ENOTEMPTY, syscall.ENOTDIR, syscall.EISDIR,
		syscall.ECONNREFUSED, syscall.ECONNRESET: // of the controller, which a takeover asks
		return Healthy, nil
	default:
		return Failing, errno
	}
}
