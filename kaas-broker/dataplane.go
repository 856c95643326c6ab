package broker

import (
	"cmp"
	"context"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/limits"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/producerids"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/stores"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/cleanupguard"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/dataplane"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/offsetecho"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/ownership"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/protection"
	"github.com/kaas-rs/kaas/kaas-broker/internal/status/observe"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-coordinator/group"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
	"github.com/kaas-rs/kaas/kaas-storage/clock"
)

// openDataPlane creates the partition manager, and the coordinator of groups and transactions.
func (b *Broker) openDataPlane(context.Context) error {
	b.partitions = ownership.New(b.ownershipOptions())
	b.producerIDs = producerids.New(b.stores)
	b.policies.Follow(b.producerIDs.Announce)
	b.policies.Follow(func(p *policy.Policy) {
		b.engine.SetRemoteDeleteDelay(protection.RemoteDeleteDelay.Longest(b.config, p))
	})
	b.groups = coordinator.New(b.coordinatorOptions())
	b.memory.Track(limits.Coordinator, b.groups.MemoryBytes)
	b.followAssignedMemory()
	b.openFetcher()
	b.openSnapshots()
	return b.cluster.Attach(dataplane.Plane{Partitions: b.partitions, Groups: b.groups, Mirrors: b.fetcher, Snapshots: b.snapshots})
}

func (b *Broker) ownershipOptions() ownership.Options {
	slots := b.stores.Slots
	o := ownership.Options{
		Engine: b.engine, Volumes: b.stores.Volumes, Catalog: b.catalog, ClusterID: b.ClusterID(), LogEnds: b.stores.LogEnds,
		Slots: &ownership.Slots{
			Count: slots.Count(), Config: slot.Config(), Volume: slots.Volume, JournalRoot: slots.JournalRoot,
			Path: stores.SlotPath, Open: slots.OpenSlot, Replace: slots.ReplaceSlot,
			Rewrite: func(ctx context.Context, number int) error { return b.groups.Rewrite(ctx, number) },
		},
		Parallel: limits.ParallelTakeovers, MoveBytesPerSecond: b.config.Storage.MoveBytesPerSecond,
		Abandoning: b.linkForSnapshot, FenceTransactions: b.fenceForRepair, OnLeaderChange: b.options.OnLeaderChange,
		Unsafe: b.cluster.Trials().Fail, Tracer: observe.Tracer(b.options.TracerProvider), Logger: b.log,
	}
	guard := cleanupguard.New(cleanupguard.Options{
		Node: b.config.BrokerID, Cluster: b.cluster, Catalog: b.catalog, Values: b.settings.Values, Policy: b.policies.Current, Logger: b.log,
	})
	o.ConfirmConfig = guard.Confirm
	b.cluster.ConfigureOwnership(&o)
	return o
}

func (b *Broker) storeLogEnds(ctx context.Context) error {
	b.stores.LogEnds.Run(ctx, b.follower.Assignment)
	return nil
}

func (b *Broker) coordinatorOptions() coordinator.Options {
	c, volume := b.config.Groups, b.stores.Slots.Volume
	o := coordinator.Options{
		Source: b.partitions,
		Slots:  b.stores.Slots.Count(),
		Topics: b.catalog, SoftDeleted: b.follower.SoftDeleted,
		Groups: group.Config{
			MinSessionTimeout:     c.MinSessionTimeout,
			MaxSessionTimeout:     c.MaxSessionTimeout,
			MaxSize:               c.MaxSize,
			InitialRebalanceDelay: c.InitialRebalanceDelay,
			Room:                  b.memory.members,
		},
		Consumers: b.consumerConfig(),
		Shares:    b.shareGroupConfig(),
		Streams:   b.streamsGroupConfig(),
		Offsets: coordinator.OffsetConfig{
			Retention:     c.OffsetRetention,
			CheckInterval: c.OffsetCheckInterval,
			CommitTimeout: c.OffsetCommitTimeout,
			MaxMetadata:   cmp.Or(max(c.MaxOffsetMetadata, 0), -1), // the coordinator's 0 is its default
		},
		ClusterRetention: func() time.Duration { return protection.OffsetRetention.Longest(b.config, b.policies.Current()) },
		Transactions:     transactionOptions(b.config.Transactions),
		Features:         allFeatures,
		ProducerIDs:      b.producerIDs,
		Memory:           b.memory.coordinatorLimits,
		SlotChanged:      b.changes.Notify,
		Logger:           b.log,
		DecodeCounters:   b.decodeCounters,
		// A machine with a wrong clock would expire offsets that are seconds old, in groups that it
		// has just taken over, or make its own offsets look old to other brokers.
		Clock: clock.New(func() time.Time { return volume.Earlier(b.options.now()) }),
		Stamp: func() time.Time { return volume.Later(b.options.now()) },
	}
	if c.OffsetsTopic {
		b.offsetEcho = offsetecho.New(offsetecho.Options{Catalog: b.catalog, Appender: b.cluster.Records(), Now: b.options.now})
		o.Echo = b.offsetEcho
	}
	b.cluster.ConfigureCoordinator(&o)
	o.Delivery = b.counters.CountMarkers(o.Delivery)
	if wrap := b.options.WrapDelivery; wrap != nil {
		o.Delivery = wrap(o.Delivery)
	}
	return o
}

func transactionOptions(c config.Transactions) coordinator.TransactionOptions {
	return coordinator.TransactionOptions{
		MaxTimeout:       c.MaxTimeout,
		ReapInterval:     c.CheckInterval,
		IDExpiry:         c.IDExpiration,
		IDReapInterval:   c.IDCheckInterval,
		ProducerExpiry:   c.ProducerExpiration,
		SkipVerification: !c.Verify,
	}
}

func allFeatures() coordinator.Features {
	return coordinator.Features{ConsumerGroups: true, TransactionsV2: true, ShareGroups: true, StreamsGroups: true}
}
