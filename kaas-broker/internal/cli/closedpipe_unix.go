//go:build unix

package cli

import (
	"context"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// awaitClosedPipe returns EPIPE when the reader of the pipe has exited, and nil when ctx ends. A
// write would report that too, but a quiet topic gives nothing to write.
func awaitClosedPipe(ctx context.Context, pipe *os.File) error {
	const timeoutMs = 50
	polled := []unix.PollFd{{Fd: int32(pipe.Fd())}} // errors are reported without being requested
	for ctx.Err() == nil {
		if ready, _ := unix.Poll(polled, timeoutMs); ready <= 0 {
			continue
		}
		if polled[0].Revents&(unix.POLLERR|unix.POLLHUP) != 0 {
			return syscall.EPIPE
		}
		break
	}
	return nil
}
