//go:build linux || darwin

package dirlock

import (
	"context"
	"errors"
	"syscall"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// takeAdvisoryLock locks a file until it is closed, if the file system can.
func takeAdvisoryLock(file vfs.File) { _ = flock(file, syscall.LOCK_EX) }

func hasAdvisoryLock(file vfs.File) bool {
	return errors.Is(flock(file, syscall.LOCK_SH), syscall.EWOULDBLOCK)
}

// flock does not wait long, because an NFS client retries for ever without a lock manager. It uses
// its own descriptor, so that a call that hangs does not block the file's Close.
func flock(file vfs.File, how int) error {
	handle := file.OSFile()
	if handle == nil {
		return errors.ErrUnsupported
	}
	syscall.ForkLock.RLock()
	descriptor, err := syscall.Dup(int(handle.Fd()))
	if err == nil {
		syscall.CloseOnExec(descriptor)
	}
	syscall.ForkLock.RUnlock()
	if err != nil {
		return err
	}
	result := make(chan error, 1)
	go func() {
		err := syscall.Flock(descriptor, how|syscall.LOCK_NB)
		_ = syscall.Close(descriptor)
		result <- err
	}()
	ctx, cancel := context.WithTimeout(context.Background(), hangTimeout)
	defer cancel()
	select {
	case err := <-result:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}
