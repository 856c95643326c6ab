package broker

import (
	"context"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/snapshotpart"
	"github.com/kaas-rs/kaas/kaas-storage"
)

// LastBackup is the time of the newest snapshot that `kaas snapshots delete --backed-up` has deleted.
// It is zero if there is none, and in the first moments of the term. It never blocks.
func (t *Term) LastBackup() time.Time {
	if known := t.term.Snapshots().Known(); known != nil {
		return known.LastBackup
	}
	return time.Time{}
}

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
