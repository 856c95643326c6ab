//go:build !kaas_portable

package vfs

import (
	"errors"
	"runtime"

	"golang.org/x/sys/unix"
)

const (
	// cachedAfter is how many calls in a row must stay on their processor to prove a cache. A single
	// one may have got its reply while the hypervisor had paused the machine.
	cachedAfter = 5
	// maxSwitchedCalls ends a measurement without a proof. It leaves room for the call that obtains a
	// delegation, and for cached calls that are preempted.
	maxSwitchedCalls = 4
)

// detectCaches implements DetectCaches. A cached statx moves the mount to checks by listing, whatever
// its kernel, and a cached listing moves it to CheckSetattr.
func (c *osClaim) detectCaches() {
	mount := c.handle.mount
	trust := mount.trust
	if trust == nil {
		return
	}
	if !trust.statxCached.Load() && provesCache(c.measureStatx) {
		trust.statxCached.Store(true)
	}
	usesListings := mount.check() == CheckStatx && !trust.statxSuffices()
	if usesListings && provesCache(c.measureListing) {
		trust.listingCached.Store(true)
	}
}

// statxCached implements DelegationWarning.
func (f *osFS) statxCached() bool {
	trust := f.root.mount.trust
	return trust != nil && trust.statxCached.Load()
}

// provesCache repeats a measurement. A thread must leave its processor to wait for a server.
func provesCache(measure func() (switched bool, err error)) bool {
	inARow, switchedCalls := 0, 0
	for inARow < cachedAfter {
		switched, err := measure()
		if err != nil {
			return false
		}
		if !switched {
			inARow++
			continue
		}
		inARow = 0
		switchedCalls++
		if switchedCalls == maxSwitchedCalls {
			return false
		}
	}
	return true
}

func (c *osClaim) measureStatx() (switched bool, err error) {
	return c.handle.mount.leavesProcessor(func() error {
		_, err := c.Statx()
		return err
	})
}

// measureListing leaves the preparation out, because dropping a page can sleep too.
func (c *osClaim) measureListing() (switched bool, err error) {
	c.listings.mu.Lock()
	defer c.listings.mu.Unlock()
	if err := c.listings.prepareLocked(c.handle); err != nil {
		return false, err
	}
	return c.handle.mount.leavesProcessor(func() error { return readEntries(c.handle) })
}

// leavesProcessor reports whether the thread has slept or was preempted during a call.
func (m *osMount) leavesProcessor(call func() error) (bool, error) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	var before, after unix.Rusage
	beforeErr := m.getrusage(unix.RUSAGE_THREAD, &before)
	callErr := call()
	afterErr := m.getrusage(unix.RUSAGE_THREAD, &after)
	switched := after.Nvcsw != before.Nvcsw || after.Nivcsw != before.Nivcsw
	return switched, errors.Join(beforeErr, callErr, afterErr)
}
