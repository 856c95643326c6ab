package stores

// The migration raises an older cluster directory to formats.Level. Each level includes the lower
// ones, so no other file is converted.
//
// Invariants:
//   - No broker of this release holds the shared lock of a directory at another level. So a broker
//     that prevents a migration runs an earlier release, and still obeys the stored level.
//   - The migration is one rename of cluster.json. A start after a crash finds either the old
//     level and repeats it, or the new one.
//   - The exclusive lock fences frozen brokers, and the claim a frozen controller.
//   - It passes all checks of a start before it fences anything.

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/formats"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/dirlock"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const (
	// migrationHolder names the migration in the lock.
	migrationHolder = "migration"
	// maxMigrationBackoff bounds the random wait that separates brokers that start together.
	maxMigrationBackoff = time.Second
	// formatCheckInterval is how often a running broker reads the level.
	formatCheckInterval = 30 * time.Second
)

// ErrOldFormat means that brokers of an earlier release run the cluster at a lower format level.
var ErrOldFormat = errors.New("the cluster has an older format level")

func oldFormatError(f clusterdir.Format) error {
	if f.Changing() {
		return fmt.Errorf("%w: its change to level %d is unfinished, and this release needs level %d", ErrOldFormat, f.Target, formats.Level)
	}
	return fmt.Errorf("%w: it is %d, and this release needs %d", ErrOldFormat, f.Level, formats.Level)
}

var oldFormatAdvice = fmt.Sprintf("either stop all brokers and start this release, which then raises the level; or start the previous "+
	"release here again, remove %s from the settings of all brokers, run kaas format-level set %d, and repeat the upgrade",
	formats.Feature, formats.Level)

// openMigrated opens the directories for a broker, and first migrates them if necessary.
func openMigrated(ctx context.Context, o Options) (*Stores, error) {
	var refusal error
	for {
		s, err := openOnce(ctx, o)
		if errors.Is(err, ErrOldFormat) {
			// The level was read again after the refusal, because another broker may have migrated it.
			if refusal != nil {
				return nil, fmt.Errorf("%w; %s (%w)", err, oldFormatAdvice, refusal)
			}
			err = o.migrate(ctx)
			if dirlock.HeldByBroker(err) {
				refusal = err
			}
			if err == nil || refusal != nil {
				continue
			}
		}
		if !dirlock.HeldBy(err, migrationHolder) {
			return s, err
		}
		if err := retry.Sleep(ctx, rand.N(maxMigrationBackoff)); err != nil {
			return nil, err
		}
	}
}

// refuseOldFormat precedes the shared lock. It leaves other errors to clusterdir.Open.
func refuseOldFormat(root vfs.Dir) error {
	if format, err := clusterdir.ReadFormat(root); err == nil && !formats.IsCurrent(format) {
		return oldFormatError(format)
	}
	return nil
}

// migrate opens the directories as an offline command does.
func (o Options) migrate(ctx context.Context) error {
	if err := o.admitDeployment(ctx); err != nil {
		return err
	}
	return o.exclusively(ctx, dirlock.ExclusiveIfIdle, migrationHolder, func(ctx context.Context, o Options) error {
		o.unclaimed = true
		s, err := openOnce(ctx, o)
		if err != nil {
			return err
		}
		return errors.Join(s.fenceAndMigrate(ctx), s.Close())
	})
}

// admitDeployment keeps a Helm release from migrating the directories of another one.
func (o Options) admitDeployment(ctx context.Context) error {
	if o.Deployment == "" {
		return nil
	}
	dirs, err := o.openLockedDirectories()
	if err != nil {
		return err
	}
	return dirlock.Admit(ctx, o.Deployment, o.TakeOverFrom, dirs...)
}

func (s *Stores) fenceAndMigrate(ctx context.Context) error {
	if formats.IsCurrent(s.Format) {
		return nil // another broker was faster
	}
	if err := s.options.Lock.Fence(); err != nil {
		return err
	}
	if err := s.Claim.Take(ctx); err != nil {
		return s.ClusterDirError(err)
	}
	return s.Migrate()
}

// Migrate raises an older cluster directory to formats.Level. The caller has fenced the exclusive
// lock, and holds the claim.
func (s *Stores) Migrate() error {
	if formats.IsCurrent(s.Format) {
		return nil
	}
	if err := s.Cluster.FenceFormat(); err != nil {
		return s.ClusterDirError(err)
	}
	old, err := s.Cluster.Format()
	if err != nil {
		return s.ClusterDirError(err)
	}
	next := clusterdir.FormatAt(formats.Level)
	next.Epoch = old.Epoch + 1
	if err := s.Cluster.SetFormat(next, s.Claim.Check); err != nil {
		return s.ClusterDirError(err)
	}
	s.Format = next
	s.options.Logger.Info().Int16("from", int16(old.Level)).Int16("format_level", int16(next.Level)).Msg("raised the format level")
	return nil
}

// WatchFormat returns an ErrOldFormat if the level is lowered, and nil when ctx ends. An active
// controller of v0.0.10 does that if it cannot ask this broker.
func (s *Stores) WatchFormat(ctx context.Context) error {
	for retry.Sleep(ctx, formatCheckInterval) == nil {
		err := vfs.BoundedCall{}.Run(ctx, func() error { return refuseOldFormat(s.Cluster.Root()) })
		if errors.Is(err, ErrOldFormat) {
			return s.ClusterDirError(fmt.Errorf("%w; %s", err, oldFormatAdvice))
		}
	}
	return nil
}
