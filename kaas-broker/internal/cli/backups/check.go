package backups

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/restic"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/backupstate"
)

var (
	errRepositoryDamaged = errors.New("restic check has found errors in the repository")
	errUnchecked         = errors.New("restic could not check the repository, so its state is unknown")
)

// verdict is the result of a repository's last check. The cluster stores it, because the next
// sample would probably miss the damage, and restic would use the damaged data again.
type verdict string

const (
	sound verdict = "sound"
	// unknown means that a check has not finished, or that a finding may be lost.
	unknown verdict = "unknown"
	// damaged lasts until a check of all data passes.
	damaged verdict = backupstate.Damaged
)

// verdictSeries holds the verdict as its only id, so the brokers of v0.0.8 store it too. The name
// of a real series has a slash.
func (r *run) verdictSeries() string {
	repository, _, _ := strings.Cut(r.series, "/")
	return "check:" + repository
}

func (r *run) verdictID(v verdict) string { return r.verdictSeries() + ":" + string(v) }

func (r *run) storeVerdict(ctx context.Context, v verdict) error {
	return r.lease.send(ctx, adminapi.BackupChange{Step: adminapi.BackupOwn, Series: r.verdictSeries(), Own: []string{r.verdictID(v)}})
}

// lastVerdict is the one from before this run.
func (r *run) lastVerdict() verdict {
	for _, v := range []verdict{damaged, unknown, sound} {
		if slices.Contains(r.state.Own, r.verdictID(v)) {
			return v
		}
	}
	switch {
	case strings.Contains(r.state.Failure, errRepositoryDamaged.Error()): // v0.0.8 stores no verdict
		return unknown
	case r.last.IsZero() && r.parent.ID != "" && r.ReadBack > 0: // a restore has dropped it
		return unknown
	default:
		return sound
	}
}

// checkRestorable is needed because restic backup trusts the repository's index.
func (r *run) checkRestorable(ctx context.Context) error {
	defer r.Progress(r.activity)()
	last := r.lastVerdict()
	if last != damaged {
		if err := r.checkSample(ctx); err != nil {
			return err
		}
	}
	// Damage of old backups must not prevent new ones.
	if last != sound || r.unsound() != nil {
		if err := r.readNewBackup(ctx); err != nil {
			return err
		}
	}
	if last == damaged || r.unsound() != nil {
		return nil
	}
	return r.storeVerdict(ctx, sound)
}

// unsound says why no backup may be removed from the repository, or is nil.
func (r *run) unsound() error { return cmp.Or(r.damage, r.unchecked) }

func (r *run) readNewBackup(ctx context.Context) error {
	err := r.examine(ctx, "dump", "--quiet", "--no-cache", r.unverified.ID, "/")
	if err == nil {
		return nil
	}
	err = cmp.Or(r.noteFailure(ctx, err), r.unsound())
	if errors.Is(err, errRepositoryDamaged) {
		return fmt.Errorf("the new backup cannot be restored, and %w", err)
	}
	return fmt.Errorf("the new backup could not be read: %w", err)
}

func (r *run) checkSample(ctx context.Context) error {
	if err := r.storeVerdict(ctx, unknown); err != nil { // the run may be killed after a finding
		return err
	}
	if r.ReadBack <= 0 {
		return r.check(ctx)
	}
	return r.check(ctx, fmt.Sprintf("--read-data-subset=%dK", max(r.ReadBack>>10, 1)))
}

// recheck reads all of a repository that an earlier run has found damaged. That can take long, so
// the new backup is published first.
func (r *run) recheck(ctx context.Context) error {
	if r.lastVerdict() != damaged {
		return nil
	}
	defer r.Progress(r.activity)()
	if err := r.check(ctx, "--read-data"); err != nil || r.unsound() != nil {
		return err
	}
	return r.storeVerdict(ctx, sound)
}

// check runs restic check. If that reports errors, the result is in r.damage or r.unchecked.
func (r *run) check(ctx context.Context, flags ...string) error {
	return r.noteFailure(ctx, r.examine(ctx, append([]string{"check", "--quiet"}, flags...)...))
}

// examine first runs a command without a lock, which for a check would exclude all other hosts.
func (r *run) examine(ctx context.Context, args ...string) error {
	err := r.Restic.Run(ctx, nil, slices.Insert(slices.Clone(args), 2, "--no-lock")...)
	exit, is := errors.AsType[*restic.ExitError](err)
	if is && (exit.Finding == restic.Missing || exit.Finding == restic.NoFinding && resticSays(err, "does not exist", "no such file")) {
		return r.runLocking(ctx, nil, args...) // another host may be pruning
	}
	return err
}

// noteFailure takes note of the errors that restic has reported about the repository, and returns any
// other error. Only a finding makes the verdict damaged: its advice is to remove packs.
func (r *run) noteFailure(ctx context.Context, err error) error {
	// The dump of restic 0.14 panics on damage, with exit code 2.
	exit, is := errors.AsType[*restic.ExitError](err)
	if !is || exit.Locked() || exit.Code != 1 && (exit.Code != 2 || exit.Command != "dump") {
		return err
	}
	if exit.Finding == restic.NoFinding {
		// The end of restic's messages would advise a repair.
		r.unchecked = fmt.Errorf("%w. Check the credentials and the network, and back up again. restic %s has reported: %s",
			errUnchecked, exit.Command, exit.First)
		return nil
	}
	r.damage = cmp.Or(r.damage, fmt.Errorf(`%w. Move away the packs that "restic check --read-data" calls damaged, run "restic repair index" `+
		"(before 0.16: rebuild-index), back up again, and forget the backups that stay damaged; or use a new repository: %w", errRepositoryDamaged, err))
	return r.storeVerdict(ctx, damaged)
}
