package broker

import (
	"context"
	"errors"
	"fmt"

	"github.com/kaas-rs/kaas/kaas-broker/internal/metastore"
	"github.com/kaas-rs/kaas/kaas-broker/internal/ownership"
	"github.com/kaas-rs/kaas/kaas-broker/internal/topicconfig"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// metadata describes the store of topics: what it works on. Who is asked to close files and to
// forget offsets comes on top: a controller of several brokers may begin before this one has its
// partitions and groups.
func (b *Broker) metadata(ledger *assignment.Ledger) metastore.Options {
	return metastore.Options{
		Ledger:      ledger,
		Catalog:     b.catalog,
		Floor:       b.stores.Cluster,
		Volumes:     b.stores.Volumes,
		VolumeKnown: b.stores.Cluster.VolumeKnown,
		Resolve:     b.resolve,
		RoomFor:     b.roomFor,
		Logger:      b.log,

		EnforceGuards: b.options.Elected != nil,
	}
}

// resolve computes what holds for a topic with these overrides.
func (b *Broker) resolve(overrides map[string]string) (topicconfig.Effective, error) {
	return topicconfig.Resolve(b.settings.Values(), overrides)
}

// CreateTopic makes a topic, as a client's CreateTopics would, and waits until its partitions are
// served: Run must be under way. config holds the topic's overrides under Kafka's names and may be
// nil.
func (b *Broker) CreateTopic(ctx context.Context, name string, partitions int32, config map[string]string) error {
	made := b.changesOfTopics().CreateTopics(ctx, []metastore.NewTopic{{Name: name, Partitions: partitions, Config: config}}, false)[0]
	if made.Err != nil {
		return fmt.Errorf("create topic %s: %w", name, made.Err)
	}
	for index := range made.Topic.Partitions {
		_, err := b.partitions.Await(ctx, made.Topic, index)
		if errors.Is(err, ownership.ErrElsewhere) && ctx.Err() == nil {
			continue // another broker leads it now
		}
		if err != nil {
			return fmt.Errorf("create topic %s: %w", name, err)
		}
	}
	return nil
}
