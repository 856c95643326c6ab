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
