package checkup

import (
	"errors"
	"syscall"
)

// shareSpace reports whether two mounts are parts of one file system, such as two claims in one NFS
// export. A directory quota separates them, and shows as another size.
func shareSpace(a, b string) bool {
	var statA, statB syscall.Stat_t
	var usageA, usageB syscall.Statfs_t
	err := errors.Join(syscall.Stat(a, &statA), syscall.Stat(b, &statB), syscall.Statfs(a, &usageA), syscall.Statfs(b, &usageB))
	return err == nil && statA.Dev == statB.Dev && usageA.Blocks == usageB.Blocks
}
