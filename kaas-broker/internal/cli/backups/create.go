package backups

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/restic"
)

// cleanupTimeout bounds each request after a failure. Two of them, and the stop of restic, fit into the
// 30 s that Kubernetes gives a pod to exit.
const cleanupTimeout = 10 * time.Second

var errTimeLimit = errors.New("the backup has exceeded its time limit")

// Options describe one backup.
type Options struct {
	Series

	// Snapshot is the name of the cluster's snapshot, which replaces one of that name.
	Snapshot string
	// TimeLimit ends the run, and lets the snapshot of a killed run expire.
	TimeLimit time.Duration
	// Verify checks the snapshot where this process sees it. Without scrub, it reads no records.
	Verify func(_ context.Context, _ adminapi.Snapshot, scrub bool) error
	// ReadBack is how many bytes of the repository restic reads to find damage.
	ReadBack int64
	// Prepare runs after the snapshot, and may write the files of Include. It may be nil.
	Prepare func(context.Context) error
	// Include has further paths to save, which must exist after Prepare.
	Include []string
	// Keep has restic's flags for the backups to keep, such as --keep-daily=7. Without any, all stay.
	Keep []string
	// Progress shows an activity until stop is called.
	Progress func(activity string) (stop func())
}

// Result describes a backup.
type Result struct {
	// ID is restic's.
	ID       string            `json:"id"`
	Host     string            `json:"host"`
	Snapshot adminapi.Snapshot `json:"snapshot"`
	// Kept and Removed count the backups of the host.
	Kept     int      `json:"kept"`
	Removed  int      `json:"removed"`
	Warnings []string `json:"warnings,omitempty"`
}

// run is the state of one call of Create.
type run struct {
	Options

	cluster  *admin.Client
	lease    *lease
	activity string // of the current step

	state  adminapi.BackupState
	last   time.Time     // of the cluster's last backup
	series string        // its name in the backup state
	parent restic.Backup // the newest backup before this run; zero if there is none

	taken   adminapi.Snapshot
	counted bool // the controller has confirmed the backup, and deleted the snapshot
	result  Result

	unverified restic.Backup
	damage     error // of the repository, if the new backup can be restored in spite of it
	unchecked  error // why restic could not tell whether there is damage
	warnings   []string
}

// Create takes a snapshot, saves it, and removes old backups. Once it has the lease, the cluster stores
// its failure. The result has warnings after an error too.
func Create(ctx context.Context, cluster *admin.Client, o Options) (Result, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, o.TimeLimit, errTimeLimit)
	defer cancel()
	r := &run{Options: o, cluster: cluster}
	r.Restic.Warn = r.warn
	if err := r.begin(ctx); err != nil {
		return Result{}, err
	}
	leased, stopRenewing := r.lease.keep(ctx)
	failure, err := r.takeSteps(ctx, leased)
	if err != nil && r.taken.ID != "" && !r.counted && leased.Err() == nil {
		r.forgetUnverified(leased)
	}
	stopRenewing()
	if err != nil && r.taken.ID != "" && !r.counted {
		_ = cleanUp(ctx, func(ctx context.Context) error { // or else it expires
			return cluster.DeleteSnapshot(ctx, r.taken.Name, adminapi.DeleteSnapshot{ID: r.taken.ID})
		})
	}
	unreported := cleanUp(ctx, func(ctx context.Context) error {
		return r.lease.send(ctx, adminapi.BackupChange{Step: adminapi.BackupEnd, Failure: failure})
	})
	if _, refused := errors.AsType[refusalError](err); refused && !r.counted {
		err = fmt.Errorf("refused, because %w", err)
	} else if err != nil && r.counted {
		err = fmt.Errorf("the backup is saved, but %w", err)
	}
	r.result.Warnings = r.warnings
	return r.result, cmp.Or(err, unreported)
}

// Check returns the error with which Create would refuse the repository, and changes nothing.
func Check(ctx context.Context, cluster *admin.Client, o Options) (admin.Outcome, error) {
	r := &run{Options: o, cluster: cluster, activity: "checking the repository"}
	err := r.checkRepository(ctx)
	if _, refused := errors.AsType[refusalError](err); refused {
		err = fmt.Errorf("refused, because %w", err)
	}
	outcome := admin.Outcome{Name: "backup of host " + o.Host, Action: admin.Created}
	if err == nil {
		outcome.Warnings, err = r.predictLosses(ctx)
	}
	return outcome, err
}

func cleanUp(ctx context.Context, request func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), cleanupTimeout)
	defer cancel()
	return request(ctx)
}

func (r *run) begin(ctx context.Context) (err error) {
	defer r.Progress("waiting for the lease, which another backup may hold")()
	if _, _, err = r.cluster.Backups(ctx); err == nil { // it explains the refusal of Apache Kafka
		r.lease, err = takeLease(ctx, r.cluster)
	}
	return err
}

// takeSteps returns a failure twice: for the cluster, which shows it to users who may not know the names
// of topics or of the repository, and in full. leased is ctx while the run has the lease.
func (r *run) takeSteps(ctx, leased context.Context) (summary string, _ error) {
	for _, step := range []struct {
		activity string
		take     func(context.Context) error
	}{
		{"checking the repository", r.checkRepository},
		{"creating the snapshot", r.createSnapshot},
		{"verifying the snapshot", r.verifySnapshot},
		{"preparing the included files", r.prepare},
		{"saving the snapshot", r.save},
		{"verifying the backup", r.verifyBackup},
		{"publishing the backup", func(leased context.Context) error { return r.publish(ctx, leased) }},
		{"reading all of the repository, which was damaged", r.recheck},
		{"removing old backups", r.removeOld},
	} {
		r.activity = step.activity
		err := step.take(leased)
		if _, refused := errors.AsType[refusalError](err); refused {
			return err.Error(), err
		} else if err != nil {
			if err = cmp.Or(context.Cause(leased), err); errors.Is(ctx.Err(), context.Canceled) {
				err = context.Canceled
			}
			return "while " + step.activity + ", " + summarize(err), fmt.Errorf("%s has failed: %w", step.activity, err)
		}
	}
	return "", nil
}

func summarize(err error) string {
	for _, known := range []error{errTimeLimit, errLeaseLost, errSnapshotChanged, errRepositoryDamaged, errUnchecked} {
		if errors.Is(err, known) {
			return known.Error()
		}
	}
	if exit, is := errors.AsType[*restic.ExitError](err); is {
		return (&restic.ExitError{Command: exit.Command, Code: exit.Code}).Error()
	}
	if errors.Is(err, context.Canceled) {
		return "it was interrupted"
	}
	return "it has met an error that its log names"
}

func (r *run) checkRepository(ctx context.Context) (err error) {
	defer r.Progress(r.activity)()
	if r.state, r.last, err = r.cluster.Backups(ctx); err != nil {
		return err
	}
	if r.series, err = r.name(ctx); err != nil {
		return err
	}
	newest, exists, err := r.newest(ctx)
	if !exists {
		return err
	}
	r.parent = newest
	return r.checkOwner(ctx, newest)
}

func (r *run) createSnapshot(ctx context.Context) (err error) {
	defer r.Progress(r.activity)()
	r.taken, err = r.cluster.CreateSnapshot(ctx, r.Snapshot, adminapi.CreateSnapshot{Keep: r.TimeLimit, Replace: true}, func(string) {})
	if err != nil {
		return err
	}
	own := []string{r.taken.ID}
	if r.parent.ID != "" {
		own = append(own, ownerKey(r.parent))
	}
	return r.lease.send(ctx, adminapi.BackupChange{Step: adminapi.BackupOwn, Series: r.series, Own: own})
}

func (r *run) verifySnapshot(ctx context.Context) error { return r.Verify(ctx, r.taken, true) }

func (r *run) prepare(ctx context.Context) error {
	if r.Prepare != nil {
		if err := r.Prepare(ctx); err != nil {
			return err
		}
	}
	for _, path := range r.Include { // restic would skip a missing one, and succeed
		if _, err := os.Stat(path); err != nil {
			return fmt.Errorf("--include: %w", err)
		}
	}
	return nil
}

func (r *run) warn(message string) {
	if !slices.Contains(r.warnings, message) {
		r.warnings = append(r.warnings, message)
	}
}
