package snapshot

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/health"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/snapshots"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/storagecheck"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// linkCostValid is a little less than a day, so that each daily backup notices a new quota.
const linkCostValid = 23 * time.Hour

// linkCost is what a measurement has shown of a volume.
type linkCost struct {
	cost storagecheck.LinkCost
	at   time.Time
}

// chargesLinks reports whether a volume is known to count each hard link as a copy.
func (m *Manager) chargesLinks(v *storage.Volume) bool {
	if setting := storagecheck.LinkCost(m.Config.Storage.Links); setting == storagecheck.LinksCharged || setting == storagecheck.LinksFree {
		return setting == storagecheck.LinksCharged
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.linkCosts[v.ID()].cost == storagecheck.LinksCharged
}

// mayChargeLinks is true on FUSE, unless the setting says otherwise. No kernel file system is known
// to do it.
func (m *Manager) mayChargeLinks(v *storage.Volume) bool {
	return storagecheck.LinkCost(m.Config.Storage.Links) != storagecheck.LinksFree &&
		slices.ContainsFunc(m.Stores.FileSystems(), func(f health.FileSystem) bool { return f.Volume == v.ID() && strings.HasPrefix(f.Type, "fuse") })
}

// measureSpace finds the free space of the attempt's volumes, and the cost of their links unless
// that is set or known. Quotas report too late to measure links before each snapshot.
func (a *attempt) measureSpace(ctx context.Context) error {
	a.refreshUsage(ctx, a.online)
	due := slices.DeleteFunc(slices.Clone(a.online), func(v *storage.Volume) bool {
		if storagecheck.LinkCost(a.Config.Storage.Links) == storagecheck.LinksCharged || !a.mayChargeLinks(v) {
			return true
		}
		a.mu.Lock()
		defer a.mu.Unlock()
		known, measured := a.linkCosts[v.ID()]
		return measured && time.Since(known.at) < linkCostValid
	})
	if len(due) == 0 {
		return nil
	}
	a.reportf("measuring whether hard links take space")
	// In the attempt's directory, a sweep removes what a crash leaves of the probe.
	if err := a.onRoots(ctx, func(roots snapshots.Roots) error { return roots.Prepare(a.id.ID) }); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, fileTimeout)
	defer cancel()
	// Volumes may share a quota, so each uses only its share of the free space.
	var work errgroup.Group
	for _, v := range due {
		work.Go(func() error { return a.measureVolume(ctx, v, (v.Usage().Free-a.floor(v))/4/int64(len(due))) })
	}
	defer a.refreshUsage(ctx, due) // or the space checks would count the probes
	return work.Wait()
}

func (a *attempt) measureVolume(ctx context.Context, v *storage.Volume, budget int64) error {
	var cost storagecheck.LinkCost
	err := a.onVolumes(ctx, vfs.BoundedCall{}, []*storage.Volume{v}, func(roots snapshots.Roots) error {
		attempt, err := snapshots.OpenAttempt(roots[0].Dir, a.id.ID)
		if err != nil {
			return err
		}
		defer attempt.Close()
		cost, err = storagecheck.MeasureLinks(ctx, v.FS(), attempt.Dir(), budget)
		if err != nil && ctx.Err() == nil {
			a.Logger.Warn().Err(err).Str("volume", v.ID()).Msg("cannot measure whether hard links take space")
		}
		return ctx.Err()
	})
	if err != nil {
		return fmt.Errorf("measure the links of volume %s: %w", v.ID(), err)
	}
	a.Logger.Info().Str("volume", v.ID()).Str("links", string(cost)).Msg("measured whether hard links take space")
	a.mu.Lock()
	defer a.mu.Unlock()
	known := a.linkCosts[v.ID()]
	if cost != storagecheck.LinksUnclear || known.cost != storagecheck.LinksCharged { // a busy day does not end a quota
		known.cost = cost
	}
	known.at = time.Now()
	a.linkCosts[v.ID()] = known
	return nil
}
