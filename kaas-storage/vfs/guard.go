package vfs

import (
	"errors"
	"fmt"
	"slices"
	"syscall"
)

// CheckMounted opens witness, a file that is never removed from dir. It returns nil if the mount is
// alive, ErrMountLost if it is not, and another error if that is unknown. Unlike a stat, an open is
// not answered from the kernel's cache.
func CheckMounted(dir Dir, witness string) error {
	file, err := dir.Open(witness)
	if IsGone(err) {
		// Another machine may have replaced the file by a rename that this client has not seen yet,
		// and a listing refreshes the name. The listing proves nothing itself: it may be cached.
		entries, _ := dir.List()
		if slices.ContainsFunc(entries, func(e Entry) bool { return e.Name == witness }) {
			file, err = dir.Open(witness)
		}
	}
	if err == nil {
		return file.Close()
	}
	return MountError(err)
}

// MountError turns the error of a call on something that must exist into ErrMountLost, if it is one
// that a dead mount returns. Other errors, and nil, stay as they are.
func MountError(err error) error {
	if IsGone(err) || errors.Is(err, syscall.ENOTCONN) || errors.Is(err, syscall.ESHUTDOWN) {
		return fmt.Errorf("%w: %s", ErrMountLost, err.Error()) // not wrapped: it must not read as "deleted"
	}
	return err
}

// Guard returns dir with one difference, which the directories and claims opened from it share: an
// error that means "deleted" (fs.ErrNotExist, ESTALE, ErrUnlinked) is passed on only if mounted
// then returns nil. Otherwise the error of mounted takes its place. An evicted or dead mount gives
// those errors for everything. Calls that succeed cost nothing more.
func Guard(dir Dir, mounted func() error) Dir {
	if _, guarded := dir.(*guardedDir); guarded {
		return dir
	}
	return &guardedDir{inner: dir, guard: mounted}
}

// Unguarded returns a claim from a directory of Guard without its guard, and any other claim as it
// is. Both share one handle. It saves the mount check where ErrUnlinked is the expected result and
// proves nothing by itself.
func Unguarded(claim Claim) Claim {
	if guarded, is := claim.(*guardedClaim); is {
		return guarded.inner
	}
	return claim
}

type guard func() error

func (mounted guard) confirm(err error) error {
	if err == nil || !IsGone(err) && !errors.Is(err, ErrUnlinked) {
		return err
	}
	if lost := mounted(); lost != nil {
		return fmt.Errorf("%s: %w", err.Error(), MountError(lost))
	}
	return err
}

func (mounted guard) dir(dir Dir, err error) (Dir, error) {
	if err != nil {
		return nil, mounted.confirm(err)
	}
	return &guardedDir{inner: dir, guard: mounted}, nil
}

func (mounted guard) file(file File, err error) (File, error) { return file, mounted.confirm(err) }

type guardedDir struct {
	inner Dir
	guard guard
}

func (d *guardedDir) Path() string { return d.inner.Path() }
func (d *guardedDir) Close() error { return d.inner.Close() }

func (d *guardedDir) Mkdir(name string) error  { return d.guard.confirm(d.inner.Mkdir(name)) }
func (d *guardedDir) Rmdir(name string) error  { return d.guard.confirm(d.inner.Rmdir(name)) }
func (d *guardedDir) Remove(name string) error { return d.guard.confirm(d.inner.Remove(name)) }
func (d *guardedDir) Sync() error              { return d.guard.confirm(d.inner.Sync()) }

func (d *guardedDir) Rename(oldName, newName string) error {
	return d.guard.confirm(d.inner.Rename(oldName, newName))
}

func (d *guardedDir) OpenDir(name string) (Dir, error) { return d.guard.dir(d.inner.OpenDir(name)) }
func (d *guardedDir) Create(name string) (File, error) { return d.guard.file(d.inner.Create(name)) }
func (d *guardedDir) Open(name string) (File, error)   { return d.guard.file(d.inner.Open(name)) }

func (d *guardedDir) OpenWrite(name string) (File, error) {
	return d.guard.file(d.inner.OpenWrite(name))
}

func (d *guardedDir) List() ([]Entry, error) {
	entries, err := d.inner.List()
	return entries, d.guard.confirm(err)
}

func (d *guardedDir) Stat(name string) (Entry, error) {
	entry, err := d.inner.Stat(name)
	return entry, d.guard.confirm(err)
}

func (d *guardedDir) OpenClaim(name string) (Claim, error) {
	claim, err := d.inner.OpenClaim(name)
	if err != nil {
		return nil, d.guard.confirm(err)
	}
	return &guardedClaim{inner: claim, guard: d.guard}, nil
}

type guardedClaim struct {
	inner Claim
	guard guard
}

func (c *guardedClaim) Check() error         { return c.guard.confirm(c.inner.Check()) }
func (c *guardedClaim) Parent() (Dir, error) { return c.guard.dir(c.inner.Parent()) }
func (c *guardedClaim) Close() error         { return c.inner.Close() }
