package control

import (
	"context"
	"slices"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/metastore"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/protection"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/topicconfig"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage"
)

func (t *Term) renewRemoteOwner(ctx context.Context) {
	if t.RemoteOwner == nil {
		return
	}
	tiered := func() bool {
		return t.snapshots.NeedsRemoteStore() ||
			slices.ContainsFunc(t.Assignment().Topics(), func(row *assignment.Topic) bool { return topicconfig.Tiered(row.Config) })
	}
	t.RemoteOwner.Renew(ctx, tiered, t.Stores.Claim.Check)
}

func (t *Term) purgeRemote(ctx context.Context, topic string, id uuid.UUID) error {
	if t.RemoteOwner == nil {
		return nil
	}
	return t.RemoteOwner.Purge(ctx, t.remotePrefix(topic, id))
}

func (t *Term) purgeDelay() metastore.PurgeDelay {
	if t.RemoteOwner == nil {
		return metastore.PurgeDelay{}
	}
	volume := t.Stores.Slots.Volume
	return metastore.PurgeDelay{
		Duration: t.longest(protection.RemoteDeleteDelay), Earlier: volume.Earlier, Later: volume.Later,
		HasObjects: func(ctx context.Context, topic string, id uuid.UUID) (bool, error) {
			return t.RemoteOwner.HasObjects(ctx, t.remotePrefix(topic, id))
		},
	}
}

func (t *Term) remotePrefix(topic string, id uuid.UUID) string {
	return storage.RemoteTopicPrefix(t.Stores.Cluster.ClusterID(), topic, id.String())
}
