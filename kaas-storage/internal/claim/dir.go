package claim

import (
	"errors"
	"fmt"
	"sync/atomic"

	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Dir is the directory of a partition that this process leads. It is closed while the partition is
// idle, and reopened as the parent of the claim's handle. That finds the directory in which the
// claim was made, despite any rename or recreation, and fails once the claim is gone. So an idle
// partition keeps one descriptor, and a leader that was fenced while idle cannot reach the files
// again.
//
// The embedded SharedHandle counts the users of the open directory, and calls OpenHandle when it
// needs to open it again. Each file call is one such use; see through.
type Dir struct {
	logdir.SharedHandle[vfs.Dir]

	path     string
	mount    vfs.Description
	claim    *Claim      // set by ReopenThrough
	OnFenced func(error) // called if a reopening finds the claim gone; set before the first one
	OnReopen func()      // called after each reopening; may be nil
	OnCall   func()      // reports a takeover's progress after each file call; may be nil

	// made counts the calls that create a name, which only a sync makes durable. A call counts when
	// it returns, because a sync that begins earlier may not cover its name.
	made   atomic.Int64
	synced atomic.Int64 // how many of them are durable

	syncing chan struct{} // holds a token during a sync
	failed  error         // the first error of a sync; guarded by syncing
}

// NewDir wraps an opened directory, which Close closes. It must stay open until ReopenThrough,
// because there is no claim to reopen it through.
func NewDir(dir vfs.Dir) *Dir {
	d := &Dir{path: dir.Path(), syncing: make(chan struct{}, 1)}
	d.mount, _ = vfs.Describe(dir)
	d.Adopt(dir)
	return d
}

// Description lets vfs.Describe see the mount. It is the zero value if that is unknown.
func (d *Dir) Description() vfs.Description { return d.mount }

// ReopenThrough allows the directory to be closed whenever it is unused, and closes it now. It also
// ends the calls of OnCall. A process that takes over thousands of partitions at its start cannot
// keep them all open until they count as idle.
func (d *Dir) ReopenThrough(c *Claim) {
	d.claim = c
	d.OnCall = nil
	d.CloseUnused()
}

// CloseIdle closes the directory if it has not been used since the last call, and is not unsynced.
func (d *Dir) CloseIdle() { d.CloseIdleUnless(d.unsynced) }

// CloseUnused closes the directory if it is neither in use nor unsynced.
func (d *Dir) CloseUnused() { d.CloseUnless(d.unsynced) }

// unsynced reports whether a name created through this handle may not be durable yet. The handle
// then stays open. If the server loses the name, a sync reports that only on a handle that was open
// before the loss.
func (d *Dir) unsynced() bool { return d.made.Load() != d.synced.Load() }

// OpenHandle reopens the directory after it was closed.
func (d *Dir) OpenHandle() (vfs.Dir, error) {
	dir, err := d.claim.handle.Parent()
	if errors.Is(err, vfs.ErrUnlinked) {
		err = fmt.Errorf("epoch %d of %s: %w", d.claim.Epoch, d.path, logdir.ErrFenced)
		d.OnFenced(err)
	}
	if d.OnReopen != nil {
		d.OnReopen()
	}
	return dir, err
}

// through makes one call on the open directory.
func through[R any](d *Dir, call func(vfs.Dir) (R, error)) (result R, err error) {
	dir, err := d.Use(d)
	if err != nil {
		return result, err
	}
	defer d.Release()
	if d.OnCall != nil {
		defer d.OnCall()
	}
	return call(dir)
}

// change is through for a call that returns only an error.
func (d *Dir) change(call func(vfs.Dir) error) error {
	_, err := through(d, func(dir vfs.Dir) (struct{}, error) { return struct{}{}, call(dir) })
	return err
}

// Path implements vfs.Dir.
func (d *Dir) Path() string { return d.path }

// OpenDir implements vfs.Dir.
func (d *Dir) OpenDir(name string) (vfs.Dir, error) {
	return through(d, func(dir vfs.Dir) (vfs.Dir, error) { return dir.OpenDir(name) })
}

// Mkdir implements vfs.Dir.
func (d *Dir) Mkdir(name string) error {
	return d.change(func(dir vfs.Dir) error {
		defer d.made.Add(1)
		return dir.Mkdir(name)
	})
}

// Rmdir implements vfs.Dir.
func (d *Dir) Rmdir(name string) error {
	return d.change(func(dir vfs.Dir) error { return dir.Rmdir(name) })
}

// Remove implements vfs.Dir.
func (d *Dir) Remove(name string) error {
	return d.change(func(dir vfs.Dir) error { return dir.Remove(name) })
}

// Rename implements vfs.Dir.
func (d *Dir) Rename(oldName, newName string) error {
	return d.change(func(dir vfs.Dir) error {
		defer d.made.Add(1)
		return dir.Rename(oldName, newName)
	})
}

// Link implements vfs.Linker.
func (d *Dir) Link(name string, to vfs.Dir, newName string) error {
	return d.change(func(dir vfs.Dir) error { return vfs.Link(dir, name, to, newName) })
}

// Move implements vfs.Linker.
func (d *Dir) Move(name string, to vfs.Dir, newName string) error {
	return d.change(func(dir vfs.Dir) error { return vfs.Move(dir, name, to, newName) })
}

// Create implements vfs.Dir.
func (d *Dir) Create(name string) (vfs.File, error) {
	return through(d, func(dir vfs.Dir) (vfs.File, error) {
		defer d.made.Add(1)
		return dir.Create(name)
	})
}

// Open implements vfs.Dir.
func (d *Dir) Open(name string) (vfs.File, error) {
	return through(d, func(dir vfs.Dir) (vfs.File, error) { return dir.Open(name) })
}

// OpenWrite implements vfs.Dir.
func (d *Dir) OpenWrite(name string) (vfs.File, error) {
	return through(d, func(dir vfs.Dir) (vfs.File, error) { return dir.OpenWrite(name) })
}

// List implements vfs.Dir.
func (d *Dir) List() ([]vfs.Entry, error) { return through(d, vfs.Dir.List) }

// Stat implements vfs.Dir.
func (d *Dir) Stat(name string) (vfs.Entry, error) {
	return through(d, func(dir vfs.Dir) (vfs.Entry, error) { return dir.Stat(name) })
}

// Sync implements vfs.Dir. Syncs run one at a time, and a failure is sticky: a name that the server
// has lost is reported by only one sync, and concerns every caller that made a name before it.
func (d *Dir) Sync() error {
	d.syncing <- struct{}{}
	defer func() { <-d.syncing }()
	if d.failed != nil {
		return d.failed
	}
	d.failed = d.change(func(dir vfs.Dir) error {
		made := d.made.Load()
		err := dir.Sync()
		if err == nil {
			d.synced.Store(made)
		}
		return err
	})
	return d.failed
}

// OpenClaim implements vfs.Dir.
func (d *Dir) OpenClaim(name string) (vfs.Claim, error) {
	return through(d, func(dir vfs.Dir) (vfs.Claim, error) { return dir.OpenClaim(name) })
}

// Close closes the directory for good, when its last user is done.
func (d *Dir) Close() error {
	d.Retire(func() {})
	return nil
}
