package closefirst

import "golang.org/x/sys/unix"

// duplicate returns a new descriptor from floor up, or 0 if none is free.
func duplicate(descriptor uintptr, floor int) int {
	high, err := unix.FcntlInt(descriptor, unix.F_DUPFD_CLOEXEC, floor)
	if err != nil {
		return 0
	}
	return high
}

// closeDuplicate does not block, because the original is still open.
func closeDuplicate(descriptor int) { _ = unix.Close(descriptor) }
