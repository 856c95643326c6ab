// Package claim fences the leaders of a partition. It makes, checks and removes claims, and tests
// that a file system supports them.
package claim

import (
	"errors"
	"fmt"
	"io/fs"
	"math"
	"slices"
	"strings"

	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Claim is the right to lead one partition at one epoch: an empty directory, made with mkdir and
// held by a handle. It is a directory because removing a file that another process of the same NFS
// client has open only renames it, and because an open directory has no state on the server that
// could outlive a dead client.
type Claim struct {
	dir   vfs.Dir
	Epoch logdir.Epoch
	held  vfs.Claim
	// OnUnnoticed decides whether a takeover continues after ErrRemovalUnnoticed. If it is nil, the
	// takeover fails.
	OnUnnoticed func(error) error
	// FollowsLeader says that the leader of the epoch just below has not handed over.
	FollowsLeader bool
	// predecessors is the listing before the claim was made, if it shows every claim that can
	// still lead; see followsLeader. Settle uses it once.
	predecessors      *logdir.Listing
	fencedPredecessor bool // the claims of that listing are removed
}

// Check is the fence check. It returns nil if the claim existed when the file system answered, and
// ErrFenced if it was removed. Any other error means that it could not be checked, and then nothing
// may be acknowledged.
func (c *Claim) Check() error {
	err := c.held.Check()
	switch {
	case err == nil:
		return nil
	case errors.Is(err, vfs.ErrUnlinked):
		return fmt.Errorf("epoch %d of %s: %w", c.Epoch, c.dir.Path(), logdir.ErrFenced)
	}
	return &logdir.StorageError{Op: "check claim", Path: c.dir.Path(), Err: err}
}

// Explain returns why a file operation has failed. The next leader removes files, so one that is
// gone, or damage, may only mean that there is a next leader.
func (c *Claim) Explain(err error) error {
	if !logdir.IsGone(err) && logdir.AsDamage(err) == nil {
		return err
	}
	if checked := c.Check(); errors.Is(checked, logdir.ErrFenced) {
		return checked
	}
	return err
}

// Name returns the name of the claim's directory.
func (c *Claim) Name() string { return logdir.ClaimName(logdir.ClaimNumber(c.Epoch)) }

// Release removes the claim, which a handover may do because its manifest keeps the epoch's name
// alive.
func (c *Claim) Release() error {
	err := c.dir.Rmdir(c.Name())
	if err != nil && !logdir.IsGone(err) {
		return &logdir.StorageError{Op: "release claim", Path: c.dir.Path(), Err: err}
	}
	return nil
}

// Close closes the handle, and leaves the claim in place.
func (c *Claim) Close() { _ = c.held.Close() }

// Make is step 1 of a takeover. It claims an epoch above every epoch in any name. If a name were
// lost, two leaders could share an epoch and its file names, so the highest name of a directory is
// never removed. Except in a repair, Make refuses a directory without a manifest: it was never a
// partition or has lost its log, and an empty log would hide that.
func Make(dir vfs.Dir, atLeast logdir.Epoch, repair bool) (*Claim, error) {
	names, err := logdir.List(dir)
	if err == nil && len(names.Manifests) == 0 {
		// A listing beside another takeover can miss both the new manifest and the removed one.
		names, err = logdir.List(dir)
	}
	if err != nil {
		return nil, err
	}
	if err := names.CheckTakeable(dir); err != nil && !(repair && errors.Is(err, logdir.ErrNoManifest)) {
		return nil, err
	}
	for epoch := max(names.Highest+1, atLeast); epoch >= 0 && epoch < math.MaxInt32; epoch++ {
		err := dir.Mkdir(logdir.ClaimName(logdir.ClaimNumber(epoch)))
		if errors.Is(err, fs.ErrExist) {
			continue // even if this process made it and the reply was lost: that cannot be known
		}
		if err != nil {
			return nil, &logdir.StorageError{Op: "make claim", Path: dir.Path(), Err: err}
		}
		c, err := holdClaim(dir, epoch)
		if err == nil && followsLeader(names, epoch) {
			c.predecessors, c.FollowsLeader = names, true
		}
		return c, err
	}
	return nil, fmt.Errorf("%s: no epoch is left", dir.Path())
}

// followsLeader reports whether the listing shows the claim and the manifest of the epoch just below
// the given one, as it does after a leader was killed. No other claim below epoch can then lead or
// be renamed by a move: no epoch lies between the two, the manifest proves that its writer removed
// all lower claims, and a new leader that makes one of them later gives way.
func followsLeader(n *logdir.Listing, epoch logdir.Epoch) bool {
	last := epoch - 1
	return slices.Contains(n.Manifests, last) && slices.Contains(n.Claims, logdir.ClaimNumber(last))
}

// holdClaim holds the claim that was just made, and makes it durable before anything is removed or
// written in its name: if a server crash undid the mkdir after lower claims had gone, the highest
// epoch would be gone with it, and another takeover would get an epoch, and file names, that are in
// use.
func holdClaim(dir vfs.Dir, epoch logdir.Epoch) (*Claim, error) {
	held, err := dir.Hold(logdir.ClaimName(logdir.ClaimNumber(epoch)))
	if logdir.IsGone(err) {
		return nil, fmt.Errorf("claim of epoch %d of %s was removed at once: %w", epoch, dir.Path(), logdir.ErrFenced)
	}
	if err != nil {
		return nil, &logdir.StorageError{Op: "hold claim", Path: dir.Path(), Err: err}
	}
	c := &Claim{dir: dir, Epoch: epoch, held: held}
	if err := dir.Sync(); err != nil {
		c.Close()
		return nil, &logdir.StorageError{Op: "sync directory", Path: dir.Path(), Err: err}
	}
	return c, nil
}

// Settle is step 2 of a takeover: it removes every lower claim and returns the listing in which
// this one is the only claim and the highest name. The rules, with their reasons:
//   - give way only to a higher name: two new leaders that gave way to each other would leave the
//     partition without a leader;
//   - never back off to a lower one: its leader may have been removed by us, and would be
//     resurrected;
//   - list again after removing: a new leader that listed before our mkdir may have claimed in
//     between, below or above us;
//   - list at least twice: a listing is not atomic, and a claim that its leader renames meanwhile,
//     because it moves the partition, may be in it under neither name. The listing of Make
//     counts as the first if followsLeader holds: the only claim that can be renamed is then gone
//     before the next listing begins. Removing it is harmless even if we give way afterwards,
//     because its manifest keeps its epoch in use;
//   - sync after removing: a removal that a server crash undoes would revive a fenced leader's
//     claim;
//   - check at the end: a claim of the same name may be another leader's, if a server crash undid
//     our mkdir before it was synced.
func (c *Claim) Settle() (*logdir.Listing, error) {
	if err := c.FencePredecessor(); err != nil {
		return nil, err
	}
	listed := c.fencedPredecessor
	c.fencedPredecessor = false
	for again := listed; ; again = true {
		names, err := logdir.List(c.dir)
		if err != nil {
			return nil, err
		}
		if err := c.GiveWay(names); err != nil {
			return nil, err
		}
		alone := len(names.Claims) == 1
		if alone && again {
			return names, c.Check()
		}
		if alone {
			continue
		}
		if err := c.removeLower(names); err != nil {
			return nil, err
		}
	}
}

// FencePredecessor is the part of Settle before its listings, for a caller that waits in between.
func (c *Claim) FencePredecessor() error {
	first := c.predecessors
	if first == nil {
		return nil
	}
	err := c.removeLower(first)
	c.predecessors, c.fencedPredecessor = nil, err == nil
	return err
}

// ListedFiles returns how many files of segments Make has seen, or 0 if there is no predecessor to
// fence.
func (c *Claim) ListedFiles() int {
	if c.predecessors == nil {
		return 0
	}
	return len(c.predecessors.Segments)
}

// GiveWay removes this claim if any name is higher, and returns ErrFenced then or if the claim is
// gone. A file of this epoch counts as a higher name: nothing has been written under this claim
// yet, so another leader took over and handed over between our first listing and our mkdir.
func (c *Claim) GiveWay(names *logdir.Listing) error {
	if err := names.CheckPresent(c.dir); err != nil {
		return errors.Join(err, c.Release()) // not ErrFenced, which implies another leader
	}
	present := false
	for _, number := range names.Claims {
		present = present || number == logdir.ClaimNumber(c.Epoch)
	}
	if names.Highest > c.Epoch || names.Written >= c.Epoch {
		return errors.Join(fmt.Errorf("epoch %d of %s gives way to a higher one: %w", c.Epoch, c.dir.Path(), logdir.ErrFenced), c.Release())
	}
	if !present {
		return fmt.Errorf("claim of epoch %d of %s was removed: %w", c.Epoch, c.dir.Path(), logdir.ErrFenced)
	}
	return nil
}

// removeLower fences the leaders of lower epochs. Any error but "not found" stops the takeover,
// because a leader whose claim remains can still acknowledge.
func (c *Claim) removeLower(names *logdir.Listing) error {
	for _, number := range names.Claims {
		if number >= logdir.ClaimNumber(c.Epoch) {
			continue
		}
		err := Remove(c.dir, logdir.ClaimName(number))
		if errors.Is(err, logdir.ErrRemovalUnnoticed) && c.OnUnnoticed != nil {
			err = c.OnUnnoticed(err)
		}
		if err != nil {
			return err
		}
	}
	if err := c.dir.Sync(); err != nil {
		return &logdir.StorageError{Op: "sync directory", Path: c.dir.Path(), Err: err}
	}
	return nil
}

// Remove removes another leader's claim from dir, and confirms that the claim then fails the
// check that its leader makes. A file system can stop fencing while brokers run, for example when a
// trash is switched on. The result is nil also if the claim was gone already, ErrRemovalUnnoticed
// if the file system definitely does not fence, and otherwise a *StorageError. The caller syncs dir
// and lists it again.
//
// Four questions: rmdir is the atomic step; it can be repeated; other new leaders may remove the
// claim too, and its leader may rename it; and because the name may be used again, the verdict is
// about the handle.
func Remove(dir vfs.Dir, name string) error {
	held, err := dir.Hold(name)
	switch {
	case err == nil:
		defer held.Close()
	case logdir.IsGone(err):
		held = nil
	default:
		return &logdir.StorageError{Op: "hold claim to remove it", Path: dir.Path(), Err: err}
	}
	switch err := dir.Rmdir(name); {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case err != nil:
		return &logdir.StorageError{Op: "remove claim", Path: dir.Path(), Err: err}
	case held == nil:
		return nil
	}
	// A local file system does not change under a running process. And on an overlay, a claim that
	// came with the image keeps its link count, although no process can be holding it.
	if description, known := vfs.Describe(held); known && description.Mount.Local() {
		return nil
	}
	// A dead mount fails the check too. The caller's sync and listing report it.
	unnoticed, err := removalUnnoticed(dir, name, vfs.Unguarded(held))
	switch {
	case err != nil:
		return &logdir.StorageError{Op: "check removed claim", Path: dir.Path(), Err: err}
	case unnoticed:
		return fmt.Errorf("%s/%s: %w", dir.Path(), name, logdir.ErrRemovalUnnoticed)
	}
	return nil
}

// removalUnnoticed reports whether held passes its check although dir no longer has it. The check
// passes with good reason if a server crash has undone the removal, or if the leader had renamed
// the claim for a move and the directory that was removed was a later one of the same name.
func removalUnnoticed(dir vfs.Dir, name string, held vfs.Claim) (bool, error) {
	if passes, err := passesCheck(held); !passes {
		return false, err
	}
	entries, err := dir.List()
	if err != nil {
		return false, err
	}
	if slices.ContainsFunc(entries, func(e vfs.Entry) bool { return e.Name == name || strings.HasPrefix(e.Name, logdir.MovedPrefix) }) {
		return false, nil
	}
	return passesCheck(held) // again: another takeover may have removed it before the listing
}

func passesCheck(held vfs.Claim) (bool, error) {
	err := held.Check()
	if errors.Is(err, vfs.ErrUnlinked) {
		return false, nil
	}
	return err == nil, err
}
