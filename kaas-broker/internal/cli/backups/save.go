package backups

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/restic"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/snapshots"
)

var errSnapshotChanged = errors.New("the snapshot was replaced, deleted or damaged while restic read it")

func (r *run) unverifiedHost() string { return r.Host + restic.UnverifiedSuffix }

func (r *run) isOfThisRun(b restic.Backup) bool { return tag(b, snapshotTag) == r.taken.ID }

// save uses another host than the series, so that no restore takes the backup of a killed run for
// the latest.
func (r *run) save(ctx context.Context) error {
	defer r.Progress(r.activity)()
	err := r.backUp(ctx, r.unverifiedHost(), r.parent)
	if resticSays(err, "not found in the repository index", "repository could be damaged") {
		r.warn("the previous backup could not be read, so all files were read again: " + err.Error())
		err = r.backUp(ctx, r.unverifiedHost(), restic.Backup{})
	}
	if err != nil {
		return err
	}
	all, err := r.Restic.Backups(ctx, r.unverifiedHost())
	for _, b := range slices.Backward(all) {
		if r.isOfThisRun(b) {
			r.unverified = b
			return nil
		}
	}
	return cmp.Or(err, errNotListed)
}

// backUp reads only the files that differ from parent, which may be zero.
func (r *run) backUp(ctx context.Context, host string, parent restic.Backup) error {
	// Each hard link changes a file's ctime. A new volume changes the paths by which restic finds a
	// parent.
	args := []string{"backup", "--quiet", "--ignore-inode", "--host=" + host, "--tag=" + clusterTag + r.state.ClusterID, "--tag=" + snapshotTag + r.taken.ID}
	if parent.ID == "" {
		args = append(args, "--force")
	} else {
		args = append(args, "--parent="+parent.ID)
	}
	return r.runLocking(ctx, nil, slices.Concat(args, []string{"--"}, r.taken.Directories, r.Include)...)
}

func resticSays(err error, texts ...string) bool {
	exit, is := errors.AsType[*restic.ExitError](err)
	return is && slices.ContainsFunc(texts, func(text string) bool { return strings.Contains(exit.Message, text) })
}

// verifyBackup requires that the repository has all of the backup, and that restic has read an
// unchanged snapshot.
func (r *run) verifyBackup(ctx context.Context) error {
	if err := r.checkRestorable(ctx); err != nil {
		return err
	}
	if err := r.cluster.CheckBackedUp(ctx, r.taken); err != nil {
		return asChanged(err)
	}
	return r.Verify(ctx, r.taken, false)
}

func asChanged(err error) error {
	if errors.Is(err, kerr.ResourceNotFound) || errors.Is(err, kerr.InvalidRequest) {
		return fmt.Errorf("%w: %w", errSnapshotChanged, err)
	}
	return err
}

// publish adds the verified backup to the series, and has the controller record it. Only restic
// needs the lease.
func (r *run) publish(ctx, leased context.Context) error {
	defer r.Progress(r.activity)()
	err := r.runLocking(leased, nil, "rewrite", "--quiet", "--new-host="+r.Host, r.unverified.ID)
	if resticSays(err, "unknown command", "unknown flag") { // before restic 0.17
		err = r.backUp(leased, r.Host, r.unverified)
	}
	if err != nil {
		return r.discard(ctx, err)
	}
	shared := slices.IndexFunc(r.taken.Directories, r.Restic.SharesFileSystem)
	if shared >= 0 {
		r.warn(fmt.Sprintf("the repository is on the same file system as %s, and would be lost with it; use other storage",
			snapshots.VolumePath(r.taken.Directories[shared])))
	}
	err = r.cluster.DeleteSnapshot(ctx, r.taken.Name, adminapi.DeleteSnapshot{ID: r.taken.ID, BackedUp: true, SameFileSystem: shared >= 0})
	if err = asChanged(err); errors.Is(err, errSnapshotChanged) {
		return r.discard(ctx, err)
	}
	r.counted = err == nil
	return err
}

// discard forgets what this run has added to the series, and returns the cause.
func (r *run) discard(ctx context.Context, cause error) error {
	all, err := r.Restic.Backups(ctx, r.Host)
	if i := slices.IndexFunc(all, r.isOfThisRun); i >= 0 {
		err = r.runLocking(ctx, nil, "forget", "--quiet", all[i].ID)
	}
	if err != nil {
		return fmt.Errorf("%w; if restic lists a backup with the tag %s, it may be incomplete: forget it, which this run could not: %w",
			cause, snapshotTag+r.taken.ID, err)
	}
	return cause
}

// forgetUnverified includes the backups of killed runs. It only warns, because a repository may be
// append-only or locked.
func (r *run) forgetUnverified(ctx context.Context) {
	all, err := r.Restic.Backups(ctx, r.unverifiedHost())
	if len(all) > 0 {
		args := []string{"forget", "--quiet"}
		for _, b := range all {
			args = append(args, b.ID)
		}
		err = r.Restic.Run(ctx, nil, args...)
	}
	if err != nil {
		r.warn(fmt.Sprintf("the backups of host %s stay until the next run: %v", r.unverifiedHost(), err))
	}
}
