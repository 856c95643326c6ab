package storage

import (
	"context"
	"fmt"
	"slices"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/internal/recovery"
	"github.com/kaas-rs/kaas/kaas-storage/remote"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// This file has the steps that a broker's tools take after volumes were restored from backups. The
// backups may be from different times, so a partition can disagree with its directories on other
// volumes, with the remote store, and with the transaction coordinator.

// DirState is the state of a partition's directory, as its file names show it. Restored volumes may
// hold several directories of one partition, from different times.
//
// It is exported for kaas-broker. Programs that embed a log do not need it.
type DirState struct {
	// Highest is the highest epoch of any name, NoEpoch when there is none.
	Highest Epoch
	// Deleted means that the directory's removal had begun.
	Deleted bool
	// HasManifest and HasSegments say which files there are.
	HasManifest, HasSegments bool
}

// ReadDirState lists a partition's directory. It changes nothing.
//
// It is exported for kaas-broker. Programs that embed a log do not need it.
func ReadDirState(dir vfs.Dir) (DirState, error) {
	names, err := logdir.List(dir)
	if err != nil {
		return DirState{}, err
	}
	return DirState{
		Highest: names.Highest, Deleted: names.HighestClaim() == logdir.ClaimDeleted, HasManifest: len(names.Manifests) > 0,
		HasSegments: slices.ContainsFunc(names.Segments, func(s logdir.SegmentName) bool { return s.Suffix == logdir.LogSuffix }),
	}, nil
}

// UndoMove lets the old directory of a moved partition be taken over again. It is only for restored
// volumes on which the new directory has never had a leader. Otherwise two logs would exist.
//
// The move has renamed its leader's claim to a marker that names the new volume. UndoMove renames
// that back, and a repetition only syncs. It fences nobody, so all brokers must be stopped.
//
// It is exported for kaas-broker. Programs that embed a log do not need it.
func UndoMove(dir vfs.Dir) error {
	names, err := logdir.List(dir)
	if err != nil {
		return err
	}
	if moved := names.Moved; moved != nil {
		err = dir.Rename(logdir.MovedName(moved.Epoch, moved.Volume), logdir.ClaimName(logdir.ClaimNumber(moved.Epoch)))
	}
	if err == nil {
		err = dir.Sync()
	}
	if err != nil {
		return &StorageError{Op: "undo move", Path: dir.Path(), Err: err}
	}
	return nil
}

// RemoteRestore is a plan that makes a restored partition agree with its remote segments.
//
// It is exported for kaas-broker. Programs that embed a log do not need it.
// Its fields are listed at [recovery.RemoteRestore].
type RemoteRestore = recovery.RemoteRestore

// RemoteRestoreOptions are the arguments of PlanRemoteRestore.
// Its fields are listed at [recovery.RemoteRestoreOptions].
type RemoteRestoreOptions = recovery.RemoteRestoreOptions

// PlanRemoteRestore compares a partition with the store. It changes nothing.
//
// It is exported for kaas-broker. Programs that embed a log do not need it.
func PlanRemoteRestore(ctx context.Context, dir vfs.Dir, o RemoteRestoreOptions) (*RemoteRestore, error) {
	if o.Store == nil || o.Prefix == "" {
		return nil, fmt.Errorf("plan restore of %s: it needs RemoteRestoreOptions.Store and Prefix", dir.Path())
	}
	return recovery.PlanRemoteRestore(ctx, dir, o)
}

// DescribeRemote returns the newest segment below a partition's prefix, with the
// RemoteConfig.Description that it was uploaded with. Without one the error is remote.ErrNotFound.
//
// It is exported for kaas-broker. Programs that embed a log do not need it.
func DescribeRemote(ctx context.Context, store remote.Store, prefix string) (RemoteSegment, string, error) {
	return recovery.DescribeRemote(ctx, store, prefix)
}

// SettleTransactions ends the open transactions of a restored partition, which no coordinator will
// end. commitDecided reports whether the coordinator had decided to commit one. The others are
// aborted. report is called for each abort that is in doubt, because nothing shows how the
// transaction really ended. The call precedes the marker, so that an interruption cannot hide the
// abort. A partition that follows a mirror stays unchanged.
//
// It is exported for kaas-broker. Programs that embed a log do not need it.
func (p *Partition) SettleTransactions(ctx context.Context, commitDecided func(ProducerState) bool, report func(ProducerState)) error {
	if err := context.Cause(ctx); err != nil {
		return fmt.Errorf("settle transactions: %w", err)
	}
	for _, open := range p.Producers() {
		if open.TransactionStart < 0 {
			continue // the producer has no open transaction
		}
		// Records are uploaded only after their transaction has ended. So one that is open although
		// it begins in the remote store was left open by a recovery from that store, whose indexes
		// list it as aborted.
		beginsInStore := open.TransactionStart < p.tier.current().LastRun().End
		result := recovery.DecideOutcome(recovery.Evidence{
			MarkerExpected: p.Following(), // the mirror's source will send it
			AbortIndexed:   beginsInStore,
			CommitDecided:  commitDecided(open),
		})
		if result == recovery.OutcomeOpen {
			continue
		}
		if result == recovery.OutcomeAbortInDoubt {
			report(open)
		}
		marker := batch.Marker{Commit: result == recovery.OutcomeCommit, CoordinatorEpoch: max(open.CoordinatorEpoch, 0)}
		ticket, err := p.AppendMarker(MarkerAppend{ProducerID: open.ID, Epoch: open.Epoch, Marker: marker})
		if err == nil {
			err = ticket.WaitDurable(ctx)
		}
		if err != nil {
			return fmt.Errorf("end the transaction of producer %d: %w", open.ID, err)
		}
	}
	return nil
}
