package backups

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/restic"
)

var errNotListed = errors.New("the repository does not list the new backup")

func (r *run) removeOld(ctx context.Context) error {
	defer r.Progress(r.activity)()
	r.forgetUnverified(ctx)
	if err := r.unsound(); err != nil {
		return err
	}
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
		if err = r.runLocking(ctx, r.checkRemoval, args...); err == nil {
			kept, err = r.Restic.Backups(ctx, r.Host)
		} else if errors.Is(err, errRestoring) {
			r.warn(err.Error())
			err = nil
		}
	}
	if err != nil {
		return err
	}
	saved := slices.IndexFunc(kept, r.isOfThisRun)
	if saved < 0 {
		return errNotListed
	}
	r.result = Result{ID: kept[saved].ID, Host: r.Host, Snapshot: r.taken, Kept: len(kept), Removed: max(len(before)-len(kept), 0)}
	r.warnings = append(r.warnings, r.checkRemoteDelay(ctx, kept[0])...)
	return nil
}

// predictLosses gives the warnings of a dry run. It cannot count the backups that would be removed,
// because those depend on the new one.
func (r *run) predictLosses(ctx context.Context) (warnings []string, _ error) {
	existing, err := r.Restic.Backups(ctx, r.Host)
	if err != nil {
		return nil, err
	}
	oldest := restic.Backup{Time: time.Now()}
	if len(existing) > 0 && len(r.Keep) > 0 {
		warnings = append(warnings, fmt.Sprintf("of %s in the repository, those would be removed that none of these flags keeps: %s",
			admin.Counted(len(existing), "backup"), strings.Join(r.Keep, " ")))
	} else if len(existing) > 0 {
		oldest = existing[0]
	}
	return append(warnings, r.checkRemoteDelay(ctx, oldest)...), nil
}

var errRestoring = errors.New("no old backup was removed, because kaas topics restore may be reading one")

// checkRemoval adds to checkNewest that no import exists. A restore takes no lock in the repository.
func (r *run) checkRemoval(ctx context.Context) error {
	if err := r.checkNewest(ctx); err != nil {
		return err
	}
	list, err := r.cluster.Snapshots(ctx, adminapi.SnapshotQuery{})
	if i := slices.IndexFunc(list.Snapshots, func(s adminapi.Snapshot) bool { return s.Import }); i >= 0 {
		return fmt.Errorf("%w; if that command was killed, run kaas snapshots delete %s", errRestoring, list.Snapshots[i].Name)
	}
	return err
}

// checkNewest requires that a restore would take this run's backup, and that the run has the lease.
// Another cluster may have adopted the series meanwhile.
func (r *run) checkNewest(ctx context.Context) error {
	switch newest, exists, err := r.newest(ctx); {
	case !exists:
		return cmp.Or(err, errNotListed)
	case newest.ID == r.parent.ID:
		return refusalError(r.describe(newest) + " is dated after this run's. Correct the clock, or remove that backup with restic forget")
	case !r.isOfThisRun(newest):
		return refusalError(r.describe(newest) + " was added by another cluster during this run. Stop its backups, and " + runAdopt)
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
