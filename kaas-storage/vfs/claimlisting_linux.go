//go:build !kaas_portable

package vfs

import (
	"errors"
	"io"
	"sync"
	"sync/atomic"

	"golang.org/x/sys/unix"
)

// errInconclusive means that a listing proves neither that the claim exists nor that it is gone.
var errInconclusive = errors.New("the listing may come from the client's cache")

// claimListings checks a claim on NFS by listing it. A server refuses to list a removed directory,
// also while a delegation keeps its inode alive.
//
// Invariants:
//   - A listing passes only if its request left after the check began. The client keeps a listing in
//     the page cache, and that page is there throughout the request that fills it. So if cachestat
//     finds no page, no earlier reply can answer the getdents that follows.
//   - A claim has one listing at a time, because overlapping ones would see each other's page.
//   - A check shares only a listing that began after it.
//
// Dropping the page without that confirmation is not enough: it is only advice, and the kernel
// ignores it for a page that another listing is filling.
type claimListings struct {
	begun atomic.Uint64 // the number of listings so far

	mu       sync.Mutex // held during a listing
	passed   uint64     // the number of the latest listing that passed
	readable bool       // the claim's handle can be listed
}

// confirm returns nil if a listing passes whose number is above earlier, which the caller has taken
// from begun at the start of its check. It returns errInconclusive if another check must decide.
func (l *claimListings) confirm(handle *descriptor, earlier uint64) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.passed > earlier {
		return nil
	}
	number := l.begun.Add(1)
	if err := l.prepareLocked(handle); err != nil {
		return err
	}
	if err := readEntries(handle); err != nil {
		return err
	}
	l.passed = number
	return nil
}

// prepareLocked rewinds the handle, and makes sure that the client has no page of its listing.
func (l *claimListings) prepareLocked(handle *descriptor) error {
	mount := handle.mount
	err := handle.use("check (list)", "", func(fd int) error {
		if !l.readable {
			if err := mount.makeReadable(fd); err != nil {
				return err
			}
			l.readable = true
		}
		if _, err := unix.Seek(fd, 0, io.SeekStart); err != nil {
			return err
		}
		if err := mount.fadvise(fd, 0, 0, unix.FADV_DONTNEED); err != nil {
			return err
		}
		var pages unix.Cachestat_t
		if err := mount.cachestat(uint(fd), &unix.CachestatRange{}, &pages, 0); err != nil {
			return err
		}
		if pages.Cache > 0 {
			return errInconclusive
		}
		return nil
	})
	if err != nil {
		// Linux before 6.5 lacks cachestat, and a seccomp profile may refuse it. The next check also
		// finds out if the claim is gone or closed.
		return errInconclusive
	}
	return nil
}

// makeReadable replaces an O_PATH descriptor with a readable one of the same number, so that a claim
// still needs only one. That costs calls to the server, which a claim that is never listed saves.
// Calls that are under way finish on the old descriptor.
func (m *osMount) makeReadable(fd int) error {
	readable, err := m.open(fd, ".", unix.O_RDONLY|unix.O_DIRECTORY|unix.O_CLOEXEC, 0)
	if err != nil {
		return err
	}
	defer unix.Close(readable)
	return unix.Dup3(readable, fd, unix.O_CLOEXEC)
}

// claimListBuffer has room for "." and "..", the only entries of a claim.
const claimListBuffer = 128

func readEntries(handle *descriptor) error {
	var size int
	err := handle.use("check (list)", "", func(fd int) (err error) {
		size, err = handle.mount.getdents(fd, make([]byte, claimListBuffer))
		return err
	})
	if err != nil {
		return unlinkedIfGone(err, handle.path)
	}
	if size == 0 { // The client reports some refusals of the server as the end of the listing.
		return errInconclusive
	}
	return nil
}
