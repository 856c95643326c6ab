//go:build !kaas_portable

package vfs

import (
	"os"
	"sync/atomic"

	"golang.org/x/sys/unix"
)

const mountinfoPath = "/proc/self/mountinfo"

// osMount is what all handles of one opened file system know about its mount.
type osMount struct {
	Description // as it was opened; see describe

	key       mountKey
	forced    ClaimCheck
	mountinfo string // path
	modes     Modes
	reclaimer Reclaimer
	readOnly  bool
	counter   atomic.Pointer[CallCounter]
	trust     *readTrust // nil except on NFS

	// The system calls whose flags matter only on a file server, so that tests can see them.
	openat  func(dirfd int, path string, flags int, mode uint32) (int, error)
	Statx   func(dirfd int, path string, flags, mask int, stat *unix.Statx_t) error
	fadvise func(fd int, offset, length int64, advice int) error

	// The system calls of a check by listing, and of its measurement, so that tests can play a client.
	cachestat func(fd uint, span *unix.CachestatRange, stat *unix.Cachestat_t, flags uint) error
	getdents  func(fd int, entries []byte) (int, error)
	getrusage func(who int, usage *unix.Rusage) error
}

// describeMount never fails: a mount that cannot be identified gets the strongest check.
func describeMount(key mountKey, forced ClaimCheck, mountinfo string) *osMount {
	m := &osMount{
		key: key, forced: forced, mountinfo: mountinfo,
		openat: unix.Openat, Statx: unix.Statx, fadvise: unix.Fadvise,
		cachestat: unix.Cachestat, getdents: unix.Getdents, getrusage: unix.Getrusage,
	}
	if text, err := os.ReadFile(mountinfo); err == nil {
		m.Mount = findMount(string(text), key)
	}
	m.Check = forced
	if forced == CheckAuto {
		m.Check = m.Mount.NeededCheck()
	}
	if m.Mount.nfs() {
		m.trust = thisKernel.trust(key, m.Mount)
	}
	return m
}

// check returns the chosen check, or a stronger one if the client caches both of its reads.
func (m *osMount) check() ClaimCheck {
	if m.trust != nil && m.trust.listingCached.Load() {
		return max(m.Check, CheckSetattr)
	}
	return m.Check
}

// describe names the check that runs, which is stronger than the chosen one while listings prove nothing.
func (m *osMount) describe() Description {
	d := Description{Mount: m.Mount, Check: m.check()}
	if m.trust != nil && m.trust.neededSetattr.Load() {
		d.Check = max(d.Check, CheckSetattr)
	}
	return d
}

// mountKey makes no call to a file server.
func (d *descriptor) mountKey(operation string) (mountKey, error) {
	var stat unix.Statx_t
	err := d.use(operation, "", func(fd int) error {
		return unix.Statx(fd, "", unix.AT_EMPTY_PATH|unix.AT_STATX_DONT_SYNC, unix.STATX_MNT_ID, &stat)
	})
	return newMountKey(stat.Mnt_id, stat.Mask&unix.STATX_MNT_ID != 0, stat.Dev_major, stat.Dev_minor), err
}

// followMount describes the handle anew if it is on another mount than the root that it was opened
// from.
func (d *descriptor) followMount(operation string) error {
	key, err := d.mountKey(operation)
	if err == nil && key != d.mount.key {
		parent := d.mount
		d.mount = describeMount(key, d.mount.forced, d.mount.mountinfo)
		d.mount.modes, d.mount.reclaimer = parent.modes, parent.reclaimer
		d.mount.counter.Store(parent.counter.Load())
	}
	return err
}
