//go:build !kaas_portable

package vfs

import (
	"errors"
	"sync/atomic"

	"golang.org/x/sys/unix"
)

// osClaim is a Claim on the real file system. Its handle has O_PATH, which keeps no state
// on any file server. On NFS, where a readable handle keeps none either, a listing replaces it.
type osClaim struct {
	handle   *descriptor
	spare    atomic.Pointer[forcedStat] // for the next check: every commit makes one
	listings claimListings
}

// forcedStat asks for attributes past every cache.
type forcedStat struct {
	stat unix.Statx_t
	call func(fd int) error
}

func newForcedStat(mount *osMount) *forcedStat {
	f := new(forcedStat)
	f.call = func(fd int) error {
		return mount.Statx(fd, "", unix.AT_EMPTY_PATH|unix.AT_STATX_FORCE_SYNC|unix.AT_SYMLINK_NOFOLLOW, unix.STATX_BASIC_STATS, &f.stat)
	}
	return f
}

// Description returns the claim's mount and check.
func (c *osClaim) Description() Description { return c.handle.mount.describe() }

// Check implements Claim.
func (c *osClaim) Check() error {
	c.handle.count(OpCheck)
	mount := c.handle.mount
	check := mount.check()
	if check == CheckStatx && mount.trust != nil && !mount.trust.statxSuffices() {
		return c.checkByListing()
	}
	return check.Run(c, c.handle.path)
}

// checkByListing is CheckStatx on an NFS client that may hold a directory delegation. Both reads must
// pass: the statx may be cached, and a server that never delegates may list a removed directory.
func (c *osClaim) checkByListing() error {
	earlier := c.listings.begun.Load()
	if err := CheckStatx.Run(c, c.handle.path); err != nil {
		return err
	}
	err := c.listings.confirm(c.handle, earlier)
	inconclusive := errors.Is(err, errInconclusive)
	if inconclusive {
		err = CheckSetattr.Run(c, c.handle.path)
	}
	if err == nil { // a claim that is gone or closed says nothing about the mount
		c.handle.mount.trust.neededSetattr.Store(inconclusive)
	}
	return err
}

func (c *osClaim) Statx() (links uint32, err error) {
	forced := c.spare.Swap(nil)
	if forced == nil {
		forced = newForcedStat(c.handle.mount)
	}
	err = c.handle.use("check", "", forced.call)
	links = forced.stat.Nlink
	c.spare.Store(forced)
	return links, err
}

// Setattr sets both times to the present, which needs write permission but not ownership.
func (c *osClaim) Setattr() error {
	return c.handle.use("check (setattr)", "", func(fd int) error {
		return unix.UtimesNanoAt(fd, ".", nil, 0)
	})
}

// absentAttribute is never set, so replacing it changes nothing and needs no space.
const absentAttribute = "user.kaas.check"

// setxattr opens the claim for the call, because an O_PATH handle does not take it.
func (c *osClaim) Setxattr() error {
	return c.handle.use("check (setxattr)", "", func(fd int) error {
		opened, err := c.handle.mount.open(fd, ".", unix.O_RDONLY|unix.O_DIRECTORY|unix.O_CLOEXEC, 0)
		if err != nil {
			return err
		}
		defer unix.Close(opened)
		err = unix.Fsetxattr(opened, absentAttribute, []byte{0}, unix.XATTR_REPLACE)
		// Where a file system lacks or forbids such attributes, the other calls must notice a
		// removal. The fencing probe refuses the volume if they do not.
		for _, harmless := range [...]error{unix.ENODATA, unix.EOPNOTSUPP, unix.ENOSYS, unix.EPERM, unix.EACCES, unix.EINVAL} {
			if errors.Is(err, harmless) {
				return nil
			}
		}
		return err
	})
}
