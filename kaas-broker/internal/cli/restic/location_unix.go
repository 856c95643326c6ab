//go:build unix

package restic

import (
	"io/fs"
	"syscall"
)

func sameDevice(a, b fs.FileInfo) bool {
	first, firstKnown := a.Sys().(*syscall.Stat_t)
	second, secondKnown := b.Sys().(*syscall.Stat_t)
	return firstKnown && secondKnown && first.Dev == second.Dev
}
