package vfs

import "sync/atomic"

// CallCounter counts the operations on file systems from OS, failed ones included. The file system
// does the counting itself, so its files and claims keep their optional interfaces. The zero value
// is ready to use, and safe for concurrent use.
//
// The counts are calls to the kernel, not to a file server: the page cache may answer a read, and a
// listing takes two round trips or more. Calls on File.OSFile, such as sendfile, are not counted.
type CallCounter struct {
	counts [len(opNames)]atomic.Int64
}

// Attach counts the operations on fsys from now on, and on everything opened from it. It reports
// false if fsys is not from OS. Several file systems may share a counter; each has at most one.
func (c *CallCounter) Attach(fsys FS) bool {
	countable, is := fsys.(interface{ countInto(*CallCounter) })
	if is {
		countable.countInto(c)
	}
	return is
}

// Count returns the number of operations of one kind.
func (c *CallCounter) Count(kind OpKind) int64 {
	if int(kind) >= len(c.counts) {
		return 0
	}
	return c.counts[kind].Load()
}
