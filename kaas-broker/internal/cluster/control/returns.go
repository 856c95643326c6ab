package control

import (
	"context"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/journals"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/positions"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage"
)

// returns implements metastore.Returns.
type returns struct{ term *Term }

func (r returns) Fence(ctx context.Context, t *assignment.Topic, partition int32, minEpoch storage.Epoch) (int64, error) {
	takeovers := journals.Unbinder{Store: r.term.Journals, Current: r.term.Assignment, Check: r.term.brokers.CheckClaim, MinEpoch: minEpoch}
	var end int64
	err := takeovers.Borrow(ctx, t, partition, func(_ context.Context, p *storage.Partition) error {
		end = p.Offsets().LogEnd
		return nil
	})
	if err != nil {
		return -1, err
	}
	return end, nil
}

func (r returns) BlockJoins(ctx context.Context, name string, id uuid.UUID) (stop func()) {
	stop, err := r.term.positions().BlockJoins(ctx, name, id)
	if err != nil && ctx.Err() == nil {
		r.term.Logger.Warn().Err(err).Str("topic", name).Msg("consumers may read finished records of this topic again")
	}
	return stop
}

func (r returns) EvictMembers(ctx context.Context, name string, id uuid.UUID) {
	if err := r.term.positions().Evict(ctx, name, id); err != nil {
		r.term.Logger.Warn().Err(err).Str("topic", name).Msg("consumers may keep their position in an earlier topic of this name; restart them")
	}
}

func (t *Term) positions() positions.Client {
	return positions.Client{
		Self: t.Config.BrokerID, Slots: t.Stores.Slots.Count, Assignment: t.Assignment, Local: t.DataPlane, Peers: t.controller.node.PeerClient,
	}
}
