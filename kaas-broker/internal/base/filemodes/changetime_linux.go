package filemodes

import (
	"io/fs"
	"syscall"
	"time"
)

// changeTime is when a file's owner, mode or content was last set.
func changeTime(info fs.FileInfo) time.Time {
	if stat, is := info.Sys().(*syscall.Stat_t); is {
		return time.Unix(stat.Ctim.Unix())
	}
	return info.ModTime()
}
