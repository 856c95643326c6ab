package journal

import (
	"errors"
	"fmt"
	"io/fs"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Create makes a new, durable journal in the directory Dir of root. owner names this process, and
// begins the journal's name. The caller must call Writer.Run.
//
// The journal gets its claim under a temporary name, and appears by one rename. So a journal
// without a claim is always a fenced one. Its random name is never used again.
func Create(root vfs.Dir, owner string, o Options) (*Writer, error) {
	// A sample name tests the owner before anything is created.
	if !ValidName(newName(owner, "")) {
		return nil, fmt.Errorf("journal owner %q must be 1 to 64 letters, digits and hyphens", owner)
	}
	if err := root.Mkdir(Dir); err != nil && !errors.Is(err, fs.ErrExist) {
		return nil, err
	}
	// The sync is needed even if Dir existed, because its creator may have died before its own sync.
	if err := root.Sync(); err != nil {
		return nil, err
	}
	parent, err := root.OpenDir(Dir)
	if err != nil {
		return nil, err
	}
	origin, err := ensureOrigin(parent)
	if err != nil {
		return nil, errors.Join(err, parent.Close())
	}
	name := newName(owner, origin)
	dir, claim, err := createIn(parent, name)
	if err != nil {
		// The journal may have either name by now. Errors are ignored, because the sweeper removes
		// what is left when this process has ended.
		_ = removeUnused(parent, temporaryName(name))
		_ = removeUnused(parent, name)
		return nil, errors.Join(err, parent.Close())
	}
	w := newWriter(name, dir, claim, o)
	w.witness = ownWitness{parent: parent, lock: make(chan struct{}, 1), current: emptyWitness(name)}
	return w, nil
}

// createIn makes the journal's directory and its witness, and returns the directory and its claim,
// both open.
func createIn(parent vfs.Dir, name string) (vfs.Dir, vfs.Claim, error) {
	if err := prepare(parent, temporaryName(name)); err != nil {
		return nil, nil, err
	}
	if err := parent.Rename(temporaryName(name), name); err != nil {
		return nil, nil, err
	}
	// The witness must follow the rename. List takes a witness for its journal, and would otherwise
	// show the journal as complete before it has its name. The error is ignored, because a journal
	// works without a witness.
	_ = parent.Mkdir(emptyWitness(name).String())
	if err := parent.Sync(); err != nil {
		return nil, nil, err
	}
	dir, err := parent.OpenDir(name)
	if err != nil {
		return nil, nil, err
	}
	claim, err := dir.OpenClaim(claimName)
	if err != nil {
		return nil, nil, errors.Join(err, dir.Close())
	}
	return dir, claim, nil
}

// prepare creates a directory with a durable claim in it.
func prepare(parent vfs.Dir, name string) error {
	if err := parent.Mkdir(name); err != nil {
		return err
	}
	dir, err := parent.OpenDir(name)
	if err != nil {
		return err
	}
	defer dir.Close()
	if err := dir.Mkdir(claimName); err != nil {
		return err
	}
	return dir.Sync()
}

// removeUnused removes a journal whose creation has failed. It has no entries, so no takeover can
// need it.
func removeUnused(parent vfs.Dir, name string) error {
	fenced, err := Fence(parent, name, vfs.Dir.Rmdir)
	if err != nil {
		return err
	}
	defer fenced.Close()
	return fenced.Remove()
}
