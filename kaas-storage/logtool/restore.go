package logtool

import (
	"context"
	"fmt"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/recovery"
	"github.com/kaas-rs/kaas/kaas-storage/remote"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// RemoteRestore is a plan that makes a partition agree with its remote segments, after its
// directory was restored from a backup. The store may have changed in two ways since that backup:
//
//   - Retention has deleted segments that the restored manifest still counts. The plan moves the
//     log start past them.
//   - Leaders have uploaded records that the restored log lacks. The plan can then rebuild the log:
//     the manifest in the newest segment replaces the restored one.
type RemoteRestore struct {
	// Highest is the highest epoch that has uploaded a segment, or NoEpoch. The next leader must be
	// above it.
	Highest storage.Epoch
	// RemoteEnd is the end of the newest remote segment if the local log lacks records of it, and
	// otherwise 0. Only in the first case is a rebuild considered.
	RemoteEnd int64
	// Obstacle says why a rebuild would lose local records, or is empty.
	Obstacle string
	// Rebuilds means that the remote segments replace the log. Otherwise only the log start moves.
	Rebuilds bool
	// LogStart is the planned one. Expired counts the offsets that it skips, because a leader has
	// deleted their segments. It counts from the log start of the manifest that the plan continues.
	LogStart, Expired int64
	// Missing are the ranges of offsets, each as [first, end), that neither a local file nor the
	// store has.
	Missing [][2]int64
	// Skipped counts the offsets before LogStart whose segments are missing for an unknown reason. A
	// rebuild begins after them, so that the log is readable from its start.
	Skipped int64
	// Saved are the files in the partition's directory that preserve replaced segments whose records
	// the store may lack. They include those of earlier recoveries.
	Saved []string

	plan *recovery.RemoteRestore
}

// RemoteRestoreOptions are the arguments of PlanRemoteRestore.
type RemoteRestoreOptions struct {
	Store  remote.Store
	Prefix string // see storage.RemotePrefix
	// LogEnd is that of the caller's own leadership, which it has ended with Partition.Handover.
	LogEnd int64
	// LastHeader is the header of the batch that ends there, if the volume has it.
	LastHeader string
	// Rebuild permits replacing a log that ends below the newest segment.
	Rebuild bool
}

// PlanRemoteRestore compares a partition with the store. It changes nothing.
func PlanRemoteRestore(ctx context.Context, dir vfs.Dir, o RemoteRestoreOptions) (*RemoteRestore, error) {
	if o.Store == nil || o.Prefix == "" {
		return nil, fmt.Errorf("plan restore of %s: it needs RemoteRestoreOptions.Store and Prefix", dir.Path())
	}
	plan, err := recovery.PlanRemoteRestore(ctx, dir, recovery.RemoteRestoreOptions(o))
	if err != nil {
		return nil, err
	}
	return &RemoteRestore{
		Highest:   plan.Highest,
		RemoteEnd: plan.RemoteEnd,
		Obstacle:  plan.Obstacle,
		Rebuilds:  plan.Rebuilds,
		LogStart:  plan.LogStart,
		Expired:   plan.Expired,
		Missing:   plan.Missing,
		Skipped:   plan.Skipped,
		Saved:     plan.Saved,
		plan:      plan,
	}, nil
}

// Apply saves the replaced segments that the store may lack, and writes the planned manifest. The
// next takeover removes the other files that it does not name. Call Partition.SettleTransactions in
// that leadership.
//
// The plan takes effect with the manifest's rename, and Apply can be repeated after an error. All
// brokers must be stopped. The caller's takeover has fenced one that is only frozen.
func (r *RemoteRestore) Apply(dir vfs.Dir) error { return r.plan.Apply(dir) }

// DescribeRemote returns the newest segment below a partition's prefix, with the
// RemoteConfig.Description that it was uploaded with. Without one the error is remote.ErrNotFound.
func DescribeRemote(ctx context.Context, store remote.Store, prefix string) (RemoteSegment, string, error) {
	newest, description, err := recovery.DescribeRemote(ctx, store, prefix)
	return describeSegment(newest), description, err
}
