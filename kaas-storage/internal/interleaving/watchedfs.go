package interleaving

import (
	"sync/atomic"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// watchedFS tells the judge what the server truly answered to each check of a claim. It lies below
// whatever deceives the engine.
type watchedFS struct {
	vfs.FS
	owner *Owner
}

func (f watchedFS) OpenDir(path string) (vfs.Dir, error) { return watch(f.owner)(f.FS.OpenDir(path)) }

func watch(o *Owner) func(vfs.Dir, error) (vfs.Dir, error) {
	return func(d vfs.Dir, err error) (vfs.Dir, error) {
		if err != nil {
			return nil, err
		}
		return watchedDir{d, o}, nil
	}
}

type watchedDir struct {
	vfs.Dir
	owner *Owner
}

func (d watchedDir) OpenDir(name string) (vfs.Dir, error) { return watch(d.owner)(d.Dir.OpenDir(name)) }

func (d watchedDir) OpenClaim(name string) (vfs.Claim, error) {
	inner, err := d.Dir.OpenClaim(name)
	if err != nil {
		return nil, err
	}
	claim := &watchedClaim{Claim: inner, owner: d.owner, name: name}
	d.owner.unchecked.Store(claim)
	return claim, nil
}

// Rmdir recognizes the handle by which claim.Remove confirms a removal: it is the only one
// whose claim is removed before its first check.
func (d watchedDir) Rmdir(name string) error {
	if claim := d.owner.unchecked.Load(); claim != nil && claim.name == name {
		claim.confirmsRemoval.Store(true)
	}
	return d.Dir.Rmdir(name)
}

type watchedClaim struct {
	vfs.Claim
	owner *Owner
	name  string
	// confirmsRemoval marks a handle whose checks acknowledge nothing. They may succeed when a
	// server crash has undone the removal.
	confirmsRemoval atomic.Bool
}

func (c *watchedClaim) Check() error {
	c.owner.unchecked.CompareAndSwap(c, nil)
	err := c.Claim.Check()
	if err == nil && !c.confirmsRemoval.Load() {
		c.owner.world.judge.checkSucceeded(c.owner, c.name)
	}
	return err
}

func (c *watchedClaim) Parent() (vfs.Dir, error) { return watch(c.owner)(c.Claim.Parent()) }
