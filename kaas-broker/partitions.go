package broker

import (
	"context"
	"fmt"
	"math"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/memory"
	"github.com/kaas-rs/kaas/kaas-broker/internal/ownership"
	"github.com/kaas-rs/kaas/kaas-controller/office"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/clock"
)

// checkpointAfter is how long a partition with a short tail is idle before its checkpoint. Copying
// such a tail in a takeover costs less than a checkpoint after every pause.
const checkpointAfter = 2 * time.Minute

// openEngine makes the log engine. Settings of 0 stand for no retention and for no deadline; the
// engine's own 0 is its default.
func (b *Broker) openEngine() error {
	retention := b.config.Storage.RetentionInterval
	if retention == 0 {
		retention = -1
	}
	deadline := b.config.Storage.FsyncDeadline
	if deadline == 0 {
		deadline = math.MaxInt64
	}
	var err error
	compaction := b.settings.Values().Storage()
	b.engine, err = storage.NewEngine(storage.Options{
		Clock:              clock.New(b.wall),
		Logger:             b.log,
		MeterProvider:      b.options.MeterProvider,
		Tripwires:          b.tripwires,
		IODeadline:         deadline,
		RetentionInterval:  retention,
		MaxProducers:       rememberedProducers(memory.Limit()),
		CompactionInterval: compaction.CompactionInterval,
		CompactionMemory:   compaction.CompactionMemory,
		CommitInterval:     b.config.Storage.CommitInterval,
		CheckpointAfter:    checkpointAfter,
		MaxOpenPartitions:  openPartitions(b.options.OpenFiles),
	})
	return err
}

// wall is the machine's time of day.
func (b *Broker) wall() time.Time {
	if b.options.Clock != nil {
		return b.options.Clock()
	}
	return time.Now()
}

// rememberedProducers is how many idempotent producers all partitions together remember: they take
// a sixteenth of the memory, at 400 bytes each, but there are not fewer than one partition may
// have. 0, the engine's default, stands for a memory of unknown size.
func rememberedProducers(memoryBytes int64) int {
	if memoryBytes <= 0 {
		return 0
	}
	return int(max(memoryBytes/16/400, 250_000))
}

// ownership describes who takes the partitions over, and what becomes of the broker when another
// process does.
func (b *Broker) ownership() ownership.Options {
	o := ownership.Options{
		Engine: b.engine, Volumes: b.stores.Volumes, Catalog: b.catalog, Slots: b.slots(), Parallel: parallelTakeovers, Logger: b.log,
	}
	o.Tracer, o.MoveBytesPerSecond = b.options.tracer(), b.config.Storage.MoveBytesPerSecond
	o.Unsafe = b.trials.Fail
	switch b.config.Mode {
	case config.ModeDev:
		o.MaxSegmentBytes = config.MemorySegmentBytes
	case config.ModeCluster:
		o.Plan, o.Changed = b.member.placement, b.member.tell
		o.Admit = b.format.Admit
		// After a failover, commits and urgent takeovers share the volume's slots and the file
		// server's budget with the rest.
		o.Background = parallelTakeovers / 2
	default:
		o.Entitled = b.stores.Cluster.CheckClaim
		o.Arrived = func(ctx context.Context, led office.Led) error {
			return b.topics.Arrived(ctx, led.Topic, led.Partition, led.Home)
		}
		o.Fenced = func(label string, err error) { b.fence(fmt.Errorf("partition %s: %w", label, err)) }
	}
	return o
}

// fence ends Run, once, with the first reason.
func (b *Broker) fence(err error) {
	b.fenceOnce.Do(func() { b.fenced <- fmt.Errorf("%w: %w", ErrFenced, err) })
}
