//go:build !kaas_portable

package vfs

import (
	"errors"

	"golang.org/x/sys/unix"
)

// After a listing, each listed name must lead to its current file. An NFS client normally forgets
// its lookups when it learns that the directory has changed. Linux does not if the same reply grants
// a directory delegation, and then keeps them for as long as it has that.
//
// A READDIRPLUS corrects the names in its reply, but the client uses it only for the first few
// hundred. It costs the server a lookup of each file, so the rest gets it only after a name has been
// found to be stale.

// keepsLookups reports whether the client may have directory delegations.
func (m *osMount) keepsLookups() bool { return m.trust != nil && !m.trust.statxSuffices() }

// cachedAsOther reports whether the client's cache has a listed name as missing, or as another
// file. It makes no call to the server.
func (d *descriptor) cachedAsOther(name string, inode uint64) bool {
	how := unix.OpenHow{
		Flags:   unix.O_PATH | unix.O_NOFOLLOW | unix.O_CLOEXEC,
		Resolve: resolveCached | unix.RESOLVE_NO_XDEV, // a mount point is listed with another inode
	}
	var stat unix.Statx_t
	err := d.use("list", name, func(dir int) error {
		fd, err := unix.Openat2(dir, name, &how)
		if err != nil {
			return err
		}
		defer unix.Close(fd)
		return unix.Statx(fd, "", unix.AT_EMPTY_PATH|unix.AT_STATX_DONT_SYNC, unix.STATX_INO, &stat)
	})
	if err != nil {
		return errors.Is(err, unix.ENOENT)
	}
	return stat.Ino != inode
}

// resolveCached is RESOLVE_CACHED of openat2(2): a name that is not in the cache gives EAGAIN.
const resolveCached = 0x20

// statsForReaddirPlus is one more than NFS_READDIR_CACHE_USAGE_THRESHOLD of Linux.
const statsForReaddirPlus = 9

// askForReaddirPlus makes the next getdents use READDIRPLUS, as the client does for a program that
// stats the listed files. It has no effect if acregmax or acdirmax is 5 s or less.
func (d *descriptor) askForReaddirPlus(listed string) {
	for range statsForReaddirPlus {
		_, _ = d.stat("list", listed, unix.AT_STATX_DONT_SYNC) // a file that is gone only loses the hint
	}
}
