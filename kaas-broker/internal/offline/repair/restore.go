package repair

import (
	"context"
	"errors"
	"strings"

	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/stores"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/topicconfig"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	storage "github.com/kaas-rs/kaas/kaas-storage"
)

// Restore makes a repair the last step of a snapshot's restore. The cluster directory must have the
// snapshot's files, which keep brokers from starting until the repair has succeeded.
type Restore struct {
	// Fill puts the partitions on the volumes. It runs under the claim on the cluster directory.
	Fill func(ctx context.Context, s *stores.Stores, volumes map[string]*storage.Volume) error
	// ClusterDirOnly keeps the volumes, which are later than the snapshot. Fill then gets none.
	ClusterDirOnly bool
	// HasVolume reports whether the snapshot names a volume. ClusterDirOnly needs it.
	HasVolume func(name string) bool
	// AllowDamage lets brokers start even if partitions are damaged, because only they repair those.
	AllowDamage bool
	// NewKeys replaces the keys, which give access to the snapshot's cluster, as RotateKeys does.
	NewKeys bool
	// Steps are added to what is left to do.
	Steps []string
}

// fill is claim for a restore whose volumes are all new.
func (r *repair) fill(ctx context.Context, s *stores.Stores) (err error) {
	if err := s.Claim.Take(ctx); err != nil {
		return s.ClusterDirError(err)
	}
	var unidentified []string
	r.Volumes, unidentified, err = s.Volumes.OpenAll(ctx)
	if err != nil {
		return err
	} else if len(unidentified) > 0 {
		return s.ClusterDirError(stores.ErrFenced)
	}
	if err := r.restore.Fill(ctx, s, r.Volumes); err != nil {
		return err
	}
	r.before, err = readMetadata(ctx, s, false)
	if err != nil {
		return err
	}
	r.before.assignment = r.before.assignment.Edit(r.prepareRestored)
	return nil
}

// adviseRestored names the users, because the restore undoes their deletions and new passwords.
func (r *repair) adviseRestored() {
	if r.restore == nil {
		return
	}
	for _, step := range r.restore.Steps {
		r.Summary.Advise(step)
	}
	if len(r.before.users) > 0 {
		r.advisef("users are back with the passwords and ACLs of the snapshot; repeat later deletions and changes: %s", strings.Join(r.before.users, ", "))
	}
}

// prepareRestored pauses the cleanup of all topics, whose records may be older than their retention
// by now. It drops the soft-deleted topics, which would come back empty.
func (r *repair) prepareRestored(draft *assignment.Draft) {
	for _, row := range r.before.assignment.Topics() {
		switch row.State {
		case assignment.SoftDeleted:
			draft.Remove(row.ID)
			r.reportLossf("topic %s: was soft-deleted, and is not in the snapshot", row.Name)
		case assignment.Live:
			paused := row.Clone()
			paused.Config = topicconfig.WithCleanupPaused(row.Config)
			draft.Put(paused)
			r.advisef("retention and compaction of all topics are OFF, or they could delete the restored records; "+
				"when the brokers run, turn them on with: %s", topicconfig.ResumeCommand("TOPIC..."))
		default:
		}
	}
}

func (r *repair) replaceRestoredKeys(ctx context.Context, s *stores.Stores) error {
	if r.restore == nil || !r.restore.NewKeys {
		return nil
	}
	p, err := readLatestPolicy(ctx, s)
	if err != nil {
		return err
	}
	return replaceKeys(s, p)
}

// finishRestore lets brokers start, unless the repair has failed. It returns that failure.
func (r *repair) finishRestore(s *stores.Stores, failure error) error {
	if r.restore == nil || failure != nil && (r.Assignments == nil || !onlyDamage(failure)) {
		return failure
	}
	if failure != nil && !r.restore.AllowDamage {
		return errors.Join(failure, errors.New("no broker starts on these directories until you repeat the restore with --allow-damage"))
	}
	if err := s.Cluster.FinishRestore(); err != nil {
		return errors.Join(failure, s.ClusterDirError(err))
	}
	if failure != nil {
		return errors.Join(r.Summary.Finish(r.Report), failure, errors.New("the snapshot is restored with this damage, and brokers can start"))
	}
	return nil
}

// onlyDamage reports whether each of the joined errors is one of a damaged partition.
func onlyDamage(err error) bool {
	joined, several := err.(interface{ Unwrap() []error })
	if !several {
		return needsPartitionRepair(err)
	}
	for _, inner := range joined.Unwrap() {
		if !onlyDamage(inner) {
			return false
		}
	}
	return true
}
