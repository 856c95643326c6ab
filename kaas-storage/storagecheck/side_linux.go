package storagecheck

import (
	"bytes"
	"fmt"
	"os"

	"golang.org/x/sys/unix"
)

// clientID names the kernel and, in it, the file system of a path. It is empty if that is unknown.
func clientID(path string) string {
	boot, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	var stat unix.Stat_t
	if err != nil || unix.Stat(path, &stat) != nil {
		return ""
	}
	return fmt.Sprintf("%s/%d", bytes.TrimSpace(boot), stat.Dev)
}

// dropPagesOf removes a synced file from the page cache. file is nil for one in memory.
func dropPagesOf(file *os.File) error {
	if file == nil {
		return nil
	}
	return unix.Fadvise(int(file.Fd()), 0, 0, unix.FADV_DONTNEED)
}
