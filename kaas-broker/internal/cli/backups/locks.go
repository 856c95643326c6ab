package backups

import (
	"context"
	"errors"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/restic"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

// maxLockWait outlasts the lock of a restic that was killed on another machine, or in another pod.
// restic takes such a lock for stale after 30 minutes.
const maxLockWait = 35 * time.Minute

// runLocking runs a command of restic that locks the repository. It removes stale locks, and waits for
// the others: they may belong to a restore, or to another host. check may be nil, and precedes each try.
func (s Series) runLocking(ctx context.Context, check func(context.Context) error, args ...string) error {
	backoff := retry.Backoff{Initial: time.Second, Max: time.Minute}
	for began := time.Now(); ; {
		err := s.Restic.Run(ctx, nil, "unlock", "--quiet")
		if err == nil && check != nil {
			err = check(ctx)
		}
		if err == nil {
			err = s.Restic.Run(ctx, nil, args...)
		}
		if exit, is := errors.AsType[*restic.ExitError](err); !is || !exit.Locked() || time.Since(began) >= maxLockWait {
			return err
		}
		if err := retry.Sleep(ctx, backoff.Next()); err != nil {
			return err
		}
	}
}
