package broker

import (
	"context"

	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/snapshotpart"
	"github.com/kaas-rs/kaas/kaas-storage"
)

func (b *Broker) openSnapshots() {
	b.snapshots = snapshotpart.New(snapshotpart.Options{
		Node: b.config.BrokerID, Engine: b.engine, Partitions: b.partitions,
		Volume: func(name string) (*storage.Volume, error) {
			if slots := b.stores.Slots.Volume; name == slots.ID() {
				return slots, nil
			}
			return b.stores.Volumes.Volume(name)
		},
	})
}

// linkForSnapshot is ownership.Options.Abandoning, which is set before there is a participant.
func (b *Broker) linkForSnapshot(ctx context.Context, p *storage.Partition) {
	b.snapshots.LinkNow(ctx, p)
}
