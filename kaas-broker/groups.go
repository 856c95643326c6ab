package broker

import (
	"context"
	"sync"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/catalog"
	"github.com/kaas-rs/kaas/kaas-broker/internal/delivery"
	"github.com/kaas-rs/kaas/kaas-broker/internal/ownership"
	"github.com/kaas-rs/kaas/kaas-broker/internal/stores"
	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-coordinator/group"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
	"github.com/kaas-rs/kaas/kaas-storage/clock"
)

// slots are the coordinator's partitions in the cluster directory, as ownership takes them.
func (b *Broker) slots() *ownership.Slots {
	c := slot.Config()
	if b.config.Mode == config.ModeDev {
		c.SegmentBytes = min(c.SegmentBytes, config.MemorySegmentBytes)
	}
	return &ownership.Slots{
		Count: b.stores.Slots.Count(), Config: c, Volume: b.stores.Slots.Volume, JournalRoot: b.stores.Slots.JournalRoot, Path: stores.SlotPath,
		Open: b.stores.Slots.OpenSlot,
	}
}

func (b *Broker) coordination() coordinator.Options {
	c := b.config.Groups
	return coordinator.Options{
		Source: b.partitions,
		Slots:  b.stores.Slots.Count(),
		Topics: topicIDs{b.catalog},
		Groups: group.Config{
			MinSessionTimeout:     c.MinSessionTimeout,
			MaxSessionTimeout:     c.MaxSessionTimeout,
			MaxSize:               c.MaxSize,
			InitialRebalanceDelay: c.InitialRebalanceDelay,
		},
		Offsets: coordinator.OffsetConfig{
			Retention:     c.OffsetRetention,
			CheckInterval: c.OffsetCheckInterval,
			MaxMetadata:   metadataBound(c.MaxOffsetMetadata),
		},
		Logger:    b.log,
		Tripwires: b.tripwires,
		// One machine with a wrong clock would remove offsets that are seconds old, of groups that
		// were others' until now, or make its own look old to the others.
		Clock: clock.New(func() time.Time { return b.stores.Slots.Volume.Earlier(b.wall()) }),
		Stamp: func() time.Time { return b.stores.Slots.Volume.Later(b.wall()) },

		Transactions: transactions(initialTransactions(b.config)),
		ProducerIDs:  b.producerIDs,
		Delivery:     b.delivery(),
		Peers:        b.peersOfSlots(),
		TopicGone:    b.topicGone(),
	}
}

// peersOfSlots reach the coordinator's slots that other brokers lead; nil where there are none.
func (b *Broker) peersOfSlots() coordinator.Peers {
	if b.member == nil {
		return nil
	}
	return delivery.Slots{Self: b.config.BrokerID, Count: b.stores.Slots.Count(), Leaders: b.member.leaders(), Remote: b.member.at}
}

// topicGone asks the controller about topics that this broker does not know; nil where it is the
// controller itself.
func (b *Broker) topicGone() func(context.Context, uuid.UUID) (bool, error) {
	if b.member == nil {
		return nil
	}
	return b.member.leaders().TopicGone
}

// metadataBound is a bound as the coordinator has it, for which 0 is the default.
func metadataBound(letters int) int {
	if letters <= 0 {
		return -1
	}
	return letters
}

// topicIDs tells the coordinator which topics there are.
type topicIDs struct{ catalog *catalog.Catalog }

func (t topicIDs) TopicID(name string) (uuid.UUID, bool) {
	topic, known := t.catalog.Snapshot().ByName(name)
	if !known {
		return uuid.Nil, false
	}
	return topic.ID, true
}

// startGroups runs the coordinator until end is called, which waits for it. It ends before the
// slots are handed over, so that nothing is asked of partitions that are closed.
func (b *Broker) startGroups(ctx context.Context) (end func()) {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() { _ = b.groups.Run(ctx) }) // what it returns is the end of ctx
	return func() {
		cancel()
		running.Wait()
	}
}
