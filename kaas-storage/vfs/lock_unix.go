//go:build linux || darwin

package vfs

import (
	"errors"
	"fmt"

	"golang.org/x/sys/unix"
)

func (f *osFile) TryLock() (bool, error) {
	err := f.handle.use("lock", "", func(fd int) error { return unix.Flock(fd, unix.LOCK_EX|unix.LOCK_NB) })
	switch {
	case errors.Is(err, unix.EWOULDBLOCK):
		return false, nil
	case errors.Is(err, unix.ENOLCK): // NFS without a lock manager
		return false, fmt.Errorf("%w: %w", errors.ErrUnsupported, err)
	}
	return err == nil, err
}
