package backups

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/restic"
)

func (r *run) removeOld(ctx context.Context) error {
	defer r.Progress(r.activity)()
	before, err := r.Restic.Backups(ctx, r.Host)
	if err != nil {
		return err
	}
	kept := before
	if len(r.Keep) == 0 {
		err = r.checkNewest(ctx)
	} else {
		// By default restic would also group by the paths, which a new volume changes.
		args := append([]string{"forget", "--quiet", "--prune", "--host=" + r.Host, "--group-by=host"}, r.Keep...)
		if err = r.runLocking(ctx, r.checkNewest, args...); err == nil {
			kept, err = r.Restic.Backups(ctx, r.Host)
		}
	}
	if err != nil {
		return err
	}
	saved := slices.IndexFunc(kept, r.isOfThisRun)
	if saved < 0 {
		return errors.New("the repository does not list the new backup")
	}
	r.result = Result{
		ID: kept[saved].ID, Host: r.Host, Snapshot: r.taken, Kept: len(kept), Removed: max(len(before)-len(kept), 0),
		Warnings: r.checkRemoteDelay(ctx, kept[0]),
	}
	return nil
}

// checkNewest requires that a restore would take this run's backup, and that the run has the lease.
// Another cluster may have adopted the series meanwhile.
func (r *run) checkNewest(ctx context.Context) error {
	switch newest, exists, err := r.newest(ctx); {
	case !exists:
		return cmp.Or(err, errors.New("the repository does not list the new backup"))
	case newest.ID == r.parent.ID:
		return refusalError(r.describe(newest) + " is dated after this run's. Correct the clock, or remove that backup with restic forget")
	case !r.isOfThisRun(newest):
		return refusalError(r.describe(newest) + " was added by another cluster during this run. Stop its backups, and run kaas backups adopt")
	default:
		return r.lease.send(ctx, adminapi.BackupChange{Step: adminapi.BackupRenew})
	}
}

// checkRemoteDelay warns if the oldest backup may refer to remote objects that are deleted by now.
func (r *run) checkRemoteDelay(ctx context.Context, oldest restic.Backup) (warnings []string) {
	const lacks = "backups lack the records of tiered topics that are only in remote storage"
	switch delay, tiered, err := r.cluster.RemoteDeleteDelay(ctx); {
	case !tiered:
		return nil
	case err != nil:
		return []string{fmt.Sprintf("%s, and %s cannot be read, which needs DescribeConfigs on the cluster: %v", lacks, admin.RemoteDeleteDelayKey, err)}
	case delay <= 0:
		return []string{fmt.Sprintf("%s, and those are deleted without a delay; set %s above the age of the oldest backup that you keep",
			lacks, admin.RemoteDeleteDelayKey)}
	case time.Since(oldest.Time) > delay:
		return []string{fmt.Sprintf("%s, and backup %s is older than the %v for which deleted ones stay; raise %s",
			lacks, label(oldest), delay, admin.RemoteDeleteDelayKey)}
	default:
		return nil
	}
}
