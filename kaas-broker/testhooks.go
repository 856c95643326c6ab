package broker

import (
	"context"
	"fmt"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testhook"
	"github.com/kaas-rs/kaas/kaas-storage"
)

func (b *Broker) openTestHooks(ctx context.Context) error {
	if hooks := testhook.From(ctx); hooks != nil {
		hooks.Partition = b.awaitPartition
	}
	return nil
}

func (b *Broker) awaitPartition(ctx context.Context, name string, index int32) (*storage.Partition, error) {
	topic, found := b.catalog.Snapshot().ByName(name)
	if !found {
		return nil, fmt.Errorf("topic %s is unknown", name)
	}
	return b.partitions.Await(ctx, topic, index)
}
