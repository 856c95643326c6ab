package broker

import (
	"context"
	"math"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/limits"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/mountpoints"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/remoteowner"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/stores"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/clock"
)

// checkpointAfter is how long a partition with a short tail is idle before its checkpoint, at
// most. It is 5 seconds while the volume's budget of file calls allows that.
const checkpointAfter = 2 * time.Minute

// openStorage opens the remote store, the directories and the log engine.
func (b *Broker) openStorage(ctx context.Context) (err error) {
	if b.remote.store, err = b.options.openRemoteStore(ctx); err != nil {
		return err
	}
	o := b.options.stores()
	o.Reclaimer, o.Deployment = &b.admission, b.options.Deployment
	o.CPU = &b.cpu
	if b.stores, err = stores.Open(ctx, o); err != nil {
		return err
	}
	if err := b.openEngine(); err != nil {
		return err
	}
	b.remote.owner = remoteowner.NewMonitor(remoteowner.Options{Store: b.engine.RemoteStore(), Unwrapped: b.remote.store, Dir: b.stores.Cluster, Logger: b.log})
	return nil
}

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
	caches := b.cacheSizes()
	var err error
	b.engine, err = storage.NewEngine(storage.Options{
		Clock:             clock.New(b.options.now),
		Logger:            b.log,
		MeterProvider:     b.options.MeterProvider,
		DecodeCounters:    b.decodeCounters,
		Decompress:        b.memory.decompression.Run,
		IODeadline:        deadline,
		RetentionInterval: retention,
		MaxProducers:      b.memory.Producers(),
		Cluster:           &b.enginePeers,
		CommitInterval:    b.config.Storage.CommitInterval,
		Journal:           storage.JournalOptions{BufferBytes: caches.JournalBuffer, Expected: b.enginePeers.expects},
		TailCacheBytes:    caches.Tail,
		CheckpointAfter:   checkpointAfter,
		CheckpointEarly:   true,
		MaxOpenPartitions: b.fileBudget().OpenPartitions(),
		Remote:            b.remoteOptions(caches.Remote),
	})
	if err == nil {
		b.limitStorage(b.settings.Values())
	}
	return err
}

// startJournal precedes the first takeover. In memory a journal would save nothing.
func (b *Broker) startJournal() {
	if !b.config.Storage.DisableJournal && b.config.Mode != config.ModeDev {
		b.engine.EnableJournal(b.cluster.JournalOwner())
	}
}

// cacheSizes are the configured ones, as far as the memory limit allows.
func (b *Broker) cacheSizes() limits.Caches {
	var configured limits.Caches
	if b.config.Mode != config.ModeDev { // there the log itself is in memory
		configured.Tail = b.config.Storage.TailCacheBytes
		if !b.config.Storage.DisableJournal {
			configured.JournalBuffer = b.config.Storage.JournalBufferBytes
		}
	}
	if b.remote.store != nil {
		configured.Remote = b.config.RemoteStorage.CacheBytes
	}
	caches := configured.Within(b.memory.Limit(limits.Cached))
	b.memory.Track(limits.Cached, caches.Total)
	if caches != configured {
		b.log.Warn().Int64("memory_limit_bytes", b.memory.Total()).Int64("tail_cache_bytes", caches.Tail).Int64("remote_cache_bytes", caches.Remote).
			Int64("journal_buffer_bytes", caches.JournalBuffer).
			Msg("reduced the caches to a fifth of the memory limit; lower kaas.remote.cache.bytes, kaas.tail.cache.bytes or kaas.journal.buffer.bytes, or raise the limit")
	}
	return caches
}

func (o *Options) stores() stores.Options {
	return stores.Options{
		Config: o.Config, Memory: o.Memory, OpenVolume: o.OpenVolume, WrapFS: o.WrapFS, Logger: o.Logger, TakeOverFrom: o.TakeOverFrom,
		MayCreateCluster: o.MayCreateCluster, Mounts: mountpoints.OfMachine(o.StateDir),
	}
}
