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

// Claim is the right to lead one partition at one epoch. It is an empty directory, which its leader
// keeps open. Its goal is that a replaced leader acknowledges nothing more, even if it is frozen or
// cut off and never learns of its successor. That needs no clock, only these invariants:
//
//   - No epoch is led twice. A new claim is above every name in the partition's directory, and the
//     highest epoch always keeps a name there.
//   - A new leader durably removes all lower claims before it reads the log.
//   - A leader acknowledges only after a Check that follows its sync. So either the check fails, or
//     the records were durable before its successor began to read.
//   - Check uses the open handle and not the name, so a claim that is made again under the same
//     name does not revive a fenced leader.
//
// "Acknowledge" means here to report records as durable. A partition that is bound to a journal
// checks the journal's claim instead, so its successor fences that journal too.
//
// A leader that moves its partition to another volume commits the move by renaming its claim to a
// name with logdir.MovedPrefix. So a claim can also leave a listing without having been removed.
//
// A claim cannot be a file. Removing a file that another process of the same NFS client has open
// only renames it. An open directory also has no state on the server that could outlive a dead
// client.
type Claim struct {
	dir    vfs.Dir
	Epoch  logdir.Epoch
	handle vfs.Claim
	// OnUnnoticed decides whether a takeover continues although a claim that it has removed still
	// passes its check (ErrRemovalUnnoticed). It returns nil to continue. If the field is nil, the
	// takeover fails.
	OnUnnoticed func(error) error
	// FollowsLeader says that the leader of the epoch just below has not handed over, as after a
	// crash. A takeover may postpone its manifest only then.
	FollowsLeader bool
	// predecessors is the listing from before the claim was made. It is kept only with
	// FollowsLeader, because it then shows every claim that can still lead; see followsLeader.
	// FencePredecessor removes those claims, and clears the field.
	predecessors      *logdir.Listing
	fencedPredecessor bool // the claims of that listing are removed
}

// Check is the claim check. It returns nil if the claim existed when the file system answered, and
// ErrFenced if it was removed. Any other error means that it could not be checked, and then nothing
// may be acknowledged.
func (c *Claim) Check() error {
	err := c.handle.Check()
	switch {
	case err == nil:
		return nil
	case errors.Is(err, vfs.ErrUnlinked):
		return fmt.Errorf("epoch %d of %s: %w", c.Epoch, c.dir.Path(), logdir.ErrFenced)
	}
	return &logdir.StorageError{Op: "check claim", Path: c.dir.Path(), Err: err}
}

// Explain returns ErrFenced in place of err if err reports a missing file or damage, and the claim
// is gone. Otherwise it returns err. The next leader removes files, so such an error may only mean
// that there is a next leader.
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

// Release removes the claim. The highest epoch must keep a name in the directory, so a caller needs
// another name with this epoch or a higher one. After a handover, that is the leader's manifest.
func (c *Claim) Release() error {
	err := c.dir.Rmdir(c.Name())
	if err != nil && !logdir.IsGone(err) {
		return &logdir.StorageError{Op: "release claim", Path: c.dir.Path(), Err: err}
	}
	return nil
}

// Close closes the handle, and leaves the claim in place.
func (c *Claim) Close() { _ = c.handle.Close() }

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
			// This very call may have made the claim, if its reply was lost and the client has
			// repeated it. That cannot be told from another leader's claim, so the epoch is skipped.
			continue
		}
		if err != nil {
			return nil, &logdir.StorageError{Op: "make claim", Path: dir.Path(), Err: err}
		}
		c, err := openClaim(dir, epoch)
		if err != nil {
			return nil, err
		}
		if followsLeader(names, epoch) {
			c.predecessors = names
			c.FollowsLeader = true
		}
		return c, nil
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

// openClaim opens the claim that was just made, and syncs it before anything is removed or written
// under its epoch. Otherwise a server crash could undo the mkdir after the lower claims had gone.
// The highest epoch would vanish, and another takeover would get an epoch and file names that are
// in use.
func openClaim(dir vfs.Dir, epoch logdir.Epoch) (*Claim, error) {
	handle, err := dir.OpenClaim(logdir.ClaimName(logdir.ClaimNumber(epoch)))
	if logdir.IsGone(err) {
		return nil, fmt.Errorf("claim of epoch %d of %s was removed at once: %w", epoch, dir.Path(), logdir.ErrFenced)
	}
	if err != nil {
		return nil, &logdir.StorageError{Op: "hold claim", Path: dir.Path(), Err: err}
	}
	c := &Claim{dir: dir, Epoch: epoch, handle: handle}
	if err := dir.Sync(); err != nil {
		c.Close()
		return nil, &logdir.StorageError{Op: "sync directory", Path: dir.Path(), Err: err}
	}
	return c, nil
}

// FenceLowerEpochs is step 2 of a takeover. It removes every lower claim, and returns a listing in
// which this one is the only claim and the highest name. It follows these rules:
//
//   - It gives way only to a higher name. Two new leaders that gave way to each other would leave
//     the partition without a leader.
//   - It never yields to a lower claim, whose leader it may have fenced already.
//   - It syncs after a removal. A removal that a server crash undoes would revive a fenced leader.
//   - It lists again after a removal. A new leader that listed before our mkdir may have made a
//     claim in between, below or above ours.
//   - It lists at least twice. A listing is not atomic, and a leader that moves the partition
//     renames its claim, which the listing may then show under neither name. The listing of Make
//     counts as the first if followsLeader is true of it, because the only claim that can be
//     renamed is then gone before the next listing begins. That early removal is harmless even if
//     we give way afterwards, because the predecessor's manifest keeps its epoch in use.
//   - It checks its own claim at the end. If a server crash undid our mkdir before the sync, the
//     listed claim of that name may be another leader's.
func (c *Claim) FenceLowerEpochs() (*logdir.Listing, error) {
	if err := c.FencePredecessor(); err != nil {
		return nil, err
	}
	listedBefore := c.fencedPredecessor
	c.fencedPredecessor = false
	for {
		names, err := logdir.List(c.dir)
		if err != nil {
			return nil, err
		}
		if err := c.GiveWay(names); err != nil {
			return nil, err
		}
		alone := len(names.Claims) == 1
		if alone && listedBefore {
			return names, c.Check()
		}
		if !alone {
			if err := c.removeLower(names); err != nil {
				return nil, err
			}
		}
		listedBefore = true
	}
}

// FencePredecessor removes the lower claims that Make has listed, if FollowsLeader is set.
// FenceLowerEpochs begins with it. A takeover calls it earlier if it is going to wait before the
// listings of step 2, so that the old leader is fenced during that wait.
func (c *Claim) FencePredecessor() error {
	first := c.predecessors
	if first == nil {
		return nil
	}
	err := c.removeLower(first)
	c.predecessors = nil
	c.fencedPredecessor = err == nil
	return err
}

// ListedFiles returns how many files of segments Make has seen, or 0 if there is no predecessor
// left to fence. It tells a takeover how expensive another listing would be.
func (c *Claim) ListedFiles() int {
	if c.predecessors == nil {
		return 0
	}
	return len(c.predecessors.Segments)
}

// GiveWay returns nil if the listing lets the takeover continue. It removes this claim and returns
// ErrFenced in two cases:
//
//   - A name has a higher epoch.
//   - A file has this epoch. Nothing has been written under this claim yet, so another leader took
//     over and handed over between our first listing and our mkdir.
//
// It also returns ErrFenced if the claim is gone. If the partition is being deleted or has moved,
// it removes the claim and returns the error of Listing.CheckPresent.
func (c *Claim) GiveWay(names *logdir.Listing) error {
	if err := names.CheckPresent(c.dir); err != nil {
		return errors.Join(err, c.Release()) // not ErrFenced, which implies another leader
	}
	if names.Highest > c.Epoch || names.Written >= c.Epoch {
		return errors.Join(fmt.Errorf("epoch %d of %s gives way to a higher one: %w", c.Epoch, c.dir.Path(), logdir.ErrFenced), c.Release())
	}
	if !slices.Contains(names.Claims, logdir.ClaimNumber(c.Epoch)) {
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
// Other new leaders may remove the claim at the same time, its leader may rename it, and the name
// may be made again. So the verdict is about a handle that is opened before the removal, not about
// the name.
func Remove(dir vfs.Dir, name string) error {
	handle, err := dir.OpenClaim(name)
	switch {
	case err == nil:
		defer handle.Close()
	case logdir.IsGone(err):
		// The error may come from a cached lookup, so the removal is tried all the same.
		handle = nil
	default:
		return &logdir.StorageError{Op: "hold claim to remove it", Path: dir.Path(), Err: err}
	}
	err = dir.Rmdir(name)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case err != nil:
		return &logdir.StorageError{Op: "remove claim", Path: dir.Path(), Err: err}
	case handle == nil:
		return nil
	}
	// A local file system needs no confirmation, because it does not change under a running
	// process. The confirmation could even fail wrongly: on a container's overlay file system, a
	// removed claim that came with the image still passes its check, although no leader can have it
	// open.
	if description, known := vfs.Describe(handle); known && description.Mount.Local() {
		return nil
	}
	// Normally a handle confirms that the mount is alive before it reports a removal (vfs.Guard).
	// Unguarded saves that call, so a dead mount can look like a removed claim. That is harmless,
	// because the caller's sync and listing then report the dead mount.
	unnoticed, err := removalUnnoticed(dir, name, vfs.Unguarded(handle))
	switch {
	case err != nil:
		return &logdir.StorageError{Op: "check removed claim", Path: dir.Path(), Err: err}
	case unnoticed:
		return fmt.Errorf("%s/%s: %w", dir.Path(), name, logdir.ErrRemovalUnnoticed)
	}
	return nil
}

// removalUnnoticed reports whether handle passes its check although dir no longer has its claim.
//
// A check that passes is right in two cases, which a listing rules out. A server crash may have
// undone the removal. Or the leader may have renamed its claim for a move, and the directory that
// was removed was a later one of the same name.
func removalUnnoticed(dir vfs.Dir, name string, handle vfs.Claim) (bool, error) {
	if passes, err := passesCheck(handle); !passes {
		return false, err
	}
	entries, err := dir.List()
	if err != nil {
		return false, err
	}
	if slices.ContainsFunc(entries, func(e vfs.Entry) bool { return e.Name == name || strings.HasPrefix(e.Name, logdir.MovedPrefix) }) {
		return false, nil
	}
	return passesCheck(handle) // again: another takeover may have removed it before the listing
}

func passesCheck(handle vfs.Claim) (bool, error) {
	err := handle.Check()
	if errors.Is(err, vfs.ErrUnlinked) {
		return false, nil
	}
	return err == nil, err
}
