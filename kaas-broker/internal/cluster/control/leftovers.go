package control

import (
	"context"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/leftovers"
)

func (t *Term) sweepLeftovers(ctx context.Context) {
	retention := t.Config.Storage.LeftoverRetention
	if t.Config.Mode == config.ModeDev || retention <= 0 {
		return
	}
	registered := func() []int32 {
		nodes := []int32{t.Config.BrokerID} // a single broker is not listed
		for _, b := range t.Assignment().Brokers {
			nodes = append(nodes, b.ID)
		}
		return nodes
	}
	leftovers.Sweeper{Roots: t.leftoverRoots, Registered: registered, Retention: retention, Logger: t.Logger}.Run(ctx)
}

func (t *Term) leftoverRoots() (roots []leftovers.Root) {
	if slots := t.Stores.Slots; slots.JournalRoot != "" {
		roots = append(roots, leftovers.Root{Volume: slots.Volume, Path: slots.JournalRoot})
	}
	for _, volume := range t.Stores.Online() {
		roots = append(roots, leftovers.Root{Volume: volume})
	}
	return roots
}
