//go:build linux || darwin

package checkup

import (
	"cmp"
	"syscall"
)

// shareSpace reports whether two mounts are parts of one file system, such as two claims in one NFS
// export. A directory quota separates them, and shows as another size.
func shareSpace(a, b string) (bool, error) {
	var statA, statB syscall.Stat_t
	var usageA, usageB syscall.Statfs_t
	err := cmp.Or(syscall.Stat(a, &statA), syscall.Stat(b, &statB), syscall.Statfs(a, &usageA), syscall.Statfs(b, &usageB))
	return statA.Dev == statB.Dev && usageA.Blocks == usageB.Blocks, err
}
