package storage

import (
	"errors"
	"fmt"

	"github.com/kaas-rs/kaas/kaas-storage/internal/claim"
	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/internal/volume"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// fenceTries bounds the attempts of FencePartition. A concurrent takeover or deletion can make one
// fail, so the bound is above the number of those that can be at work on one partition.
const fenceTries = 16

// FencePartition stops the leader of the partition under parent, and any takeover that has made its
// claim, without becoming the leader. They acknowledge nothing more once it returns nil. If the
// partition is bound to a journal in the volume's root, that journal is fenced too, because the
// leader may check the journal's claim instead of its own.
//
// The records are neither read nor changed, so the log may be damaged. A partition that has moved or
// is gone has no leader here. The call leaves what an interrupted takeover leaves, a claim that
// nobody uses, so it can be repeated, and a later takeover finds the whole log.
func (v *Volume) FencePartition(parent vfs.Dir, name string) error {
	for try := 1; ; try++ {
		err := fenceOnce(v.core, parent, name)
		if _, moved := errors.AsType[*MovedError](err); moved || err == nil {
			return nil
		}
		// Each of these errors can come from another process that changes the directory meanwhile.
		again := errors.Is(err, ErrFenced) || errors.Is(err, ErrDeleted) || logdir.IsGone(err)
		if !again || try == fenceTries {
			return fmt.Errorf("fence partition: %w", err)
		}
	}
}

// fenceOnce is one attempt of FencePartition. A leader checks either its own claim or that of the
// journal which its manifest names, so both must go. The order of the steps matters:
//
//  1. If the directory has a leader's claim but no manifest, that leader could be bound to any
//     journal, so all are fenced (fenceUnknownJournal). This comes first, because step 2 removes
//     the only sign of such a leader, and a repeated attempt would miss it.
//  2. The leaders' claims are removed, under a higher claim: a new one, or that of a deleter.
//  3. The journal that the newest manifest names is fenced, or all of them if that manifest is
//     unreadable (fenceBoundJournal). This comes last, because until step 2 the leader can bind to
//     another journal.
//
// Both outclaim and removeOtherClaims take the first two steps.
func fenceOnce(v *volume.Volume, parent vfs.Dir, name string) error {
	dir, err := parent.OpenDir(name)
	if logdir.IsGone(err) {
		return syncRemoval(parent) // the process that removed it may not have synced yet
	}
	if err != nil {
		return &StorageError{Op: "open", Path: parent.Path() + "/" + name, Err: err}
	}
	defer dir.Close()
	names, err := outclaim(v, dir)
	if errors.Is(err, ErrDeleted) {
		// The partition is being deleted, and no claim can be above the deleter's. But the deleter
		// may not have removed the leader's claim yet.
		names, err = removeOtherClaims(v, dir)
	}
	if err != nil {
		return err
	}
	return fenceBoundJournal(v, dir, names)
}

// outclaim does what a takeover does first: it makes a claim above all others, and removes those.
// It returns a listing of the directory from after the removal.
func outclaim(v *volume.Volume, dir vfs.Dir) (*logdir.Listing, error) {
	before, err := logdir.List(dir)
	if err != nil {
		return nil, err
	}
	if err := fenceUnknownJournal(v, before); err != nil {
		return nil, err
	}
	const anyEpoch = 0
	const asForRepair = true // accepts a lost manifest, which a leader can outlive
	var c *claim.Claim
	err = v.RetryWhenFull(func() (err error) {
		c, err = claim.Make(dir, anyEpoch, asForRepair)
		return err
	})
	if err != nil {
		return nil, err
	}
	defer c.Close()
	c.OnUnnoticed = v.NoteNotFencing // decides whether to go on if the volume does not fence
	return c.FenceLowerEpochs()
}
