package control

import (
	"context"
	"errors"
	"io/fs"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/stores"
	"github.com/kaas-rs/kaas/kaas-controller/epochfile"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// fileCheckInterval is how often the active controller checks that its files exist.
const fileCheckInterval = 10 * time.Second

// protectFiles records the version of each stored change, so that an older file is recognized,
// and rewrites the controller's files if another program removes them. It returns when ctx ends.
func (t *Term) protectFiles(ctx context.Context) {
	if t.Config.Mode == config.ModeDev {
		return
	}
	changed, ticker := make(chan struct{}, 1), time.NewTicker(fileCheckInterval)
	defer ticker.Stop()
	defer t.assignments.Watch(changed)()
	var recorded stores.Versions
	for ctx.Err() == nil {
		stored := stores.Versions{Assignment: t.assignments.Stored(), Policy: t.policies.Stored()}
		if stored != recorded && t.Stores.RecordVersions(ctx, stored) == nil {
			recorded = stored
		}
		select {
		case <-ctx.Done():
		case <-changed:
		case <-ticker.C:
			if t.isRemoved(ctx, "assignment") {
				t.assignments.Rewrite()
			}
			if t.isRemoved(ctx, "users") {
				_ = t.policies.Rewrite(ctx) // the next check repeats it
			}
		}
	}
}

// isRemoved also checks the claim, because the next controller removes this term's files.
func (t *Term) isRemoved(ctx context.Context, kind epochfile.Kind) bool {
	name, removed := kind.Name(t.assignments.Current().Epoch), false
	err := vfs.BoundedCall{}.Run(ctx, func() error {
		_, err := t.Stores.Cluster.Root().Stat(name)
		removed = errors.Is(err, fs.ErrNotExist)
		if removed {
			return t.Stores.Claim.Check()
		}
		return nil
	})
	if err != nil || !removed {
		return false
	}
	t.Logger.Error().Str("file", name).Msg("file was removed from the cluster directory, and is written again from memory")
	return true
}
