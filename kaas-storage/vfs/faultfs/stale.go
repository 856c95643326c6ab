package faultfs

import (
	"errors"
	"path"
	"sync/atomic"
	"syscall"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Staleness is a way in which the client of a shared file system hides the removal of a claim.
type Staleness uint32

const (
	// Coherent hides nothing.
	Coherent Staleness = iota
	// CachedAttributes answers a forced statx from a cache, as GlusterFS does.
	CachedAttributes
	// Trash keeps a removed directory with its attributes and refuses a setattr, as JuiceFS does.
	Trash
	// IgnoredSetattr also reports success for a setattr of a removed directory, as MooseFS does.
	IgnoredSetattr
	// SoftTimeout is an NFS mount with softreval whose server does not answer a check: a statx
	// returns cached attributes, and a write fails with ETIMEDOUT.
	SoftTimeout
	// Evicted answers every call but a close with ENOENT, as a CephFS client does after its
	// eviction.
	Evicted
)

// Stale is a test double for one client of a shared file system. It runs the calls of a ClaimCheck,
// as OS does, against a model of that client's cache. Several may share the file system below.
type Stale struct {
	inner     *Fault
	check     vfs.ClaimCheck
	staleness atomic.Uint32
}

// NewStale returns a Coherent client of a file system, which Close closes too. CheckAuto is the
// strongest check, as for any unknown mount.
func NewStale(inner vfs.FS, check vfs.ClaimCheck) *Stale {
	if check == vfs.CheckAuto {
		check = vfs.CheckSetxattr
	}
	s := &Stale{check: check}
	s.inner = NewFault(inner, func(op vfs.Op) error {
		closes := op.Kind == vfs.OpCloseDir || op.Kind == vfs.OpCloseClaim || op.Kind == vfs.OpCloseFile
		if s.is(Evicted) && !op.After && !closes {
			return syscall.ENOENT
		}
		return nil
	})
	return s
}

// Set changes the behavior, also of the handles that are open.
func (s *Stale) Set(staleness Staleness) { s.staleness.Store(uint32(staleness)) }

func (s *Stale) is(staleness Staleness) bool { return s.staleness.Load() == uint32(staleness) }

// OpenDir implements vfs.FS.
func (s *Stale) OpenDir(path string) (vfs.Dir, error) { return s.dir(s.inner.OpenDir(path)) }

// MkdirAll implements vfs.FS.
func (s *Stale) MkdirAll(path string) error { return s.inner.MkdirAll(path) }

// Usage implements vfs.FS.
func (s *Stale) Usage() (vfs.Usage, error) { return s.inner.Usage() }

// Close implements vfs.FS.
func (s *Stale) Close() error { return s.inner.Close() }

func (s *Stale) dir(dir vfs.Dir, err error) (vfs.Dir, error) {
	if err != nil {
		return nil, err
	}
	return &staleDir{Dir: dir, client: s}, nil
}

type staleDir struct {
	vfs.Dir

	client *Stale
}

func (d *staleDir) Unwrap() vfs.Dir { return d.Dir }

func (d *staleDir) OpenDir(name string) (vfs.Dir, error) { return d.client.dir(d.Dir.OpenDir(name)) }

func (d *staleDir) OpenClaim(name string) (vfs.Claim, error) {
	claim, err := d.Dir.OpenClaim(name)
	if err != nil {
		return nil, err
	}
	return &staleClaim{Claim: claim, client: d.client, path: path.Join(d.Path(), name)}, nil
}

// staleClaim embeds the claim as the server sees it.
type staleClaim struct {
	vfs.Claim

	client *Stale
	path   string
}

func (c *staleClaim) Check() error { return c.client.check.Run(c, c.path) }

func (c *staleClaim) Parent() (vfs.Dir, error) {
	if err := c.Check(); err != nil {
		return nil, err
	}
	return c.client.dir(c.Claim.Parent())
}

// ask returns the server's answer, or ifRemoved for a claim that is gone.
func (c *staleClaim) ask(ifRemoved error) error {
	if err := c.Claim.Check(); !errors.Is(err, vfs.ErrUnlinked) {
		return err
	}
	return ifRemoved
}

func (c *staleClaim) Setattr() error {
	switch {
	case c.client.is(SoftTimeout):
		return pathError("check", c.path, "", syscall.ETIMEDOUT)
	case c.client.is(Trash):
		return c.ask(syscall.EPERM)
	case c.client.is(IgnoredSetattr):
		return c.ask(nil)
	}
	return c.ask(syscall.ESTALE)
}

func (c *staleClaim) Setxattr() error {
	if c.client.is(Trash) {
		return c.ask(nil)
	}
	return c.ask(syscall.ENOENT)
}

func (c *staleClaim) Statx() (links uint32, err error) {
	if c.client.is(Coherent) {
		return 2, c.ask(syscall.ESTALE)
	}
	return 2, c.ask(nil)
}
