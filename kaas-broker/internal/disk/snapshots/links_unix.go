//go:build unix

package snapshots

import (
	"io/fs"
	"syscall"
)

func hasOtherLinks(info fs.FileInfo) bool {
	stat, known := info.Sys().(*syscall.Stat_t)
	return known && stat.Nlink > 1
}

func haveSameOwner(a, b fs.FileInfo) bool {
	first, firstKnown := a.Sys().(*syscall.Stat_t)
	second, secondKnown := b.Sys().(*syscall.Stat_t)
	return !firstKnown || !secondKnown || first.Uid == second.Uid
}
