package storage

import (
	"context"
	"errors"
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/metric"
	"go.opentelemetry.io/otel/metric/noop"

	"github.com/kaas-rs/kaas/kaas-storage/internal/bandwidth"
	"github.com/kaas-rs/kaas/kaas-storage/internal/compaction"
	"github.com/kaas-rs/kaas/kaas-storage/internal/volume"
)

// metrics are the engine's instruments, each of which is described in newMetrics. Some measurements
// also steer a volume, so the methods sync and check, and journalObserver, are needed even without
// a meter provider.
type metrics struct {
	meter  metric.Meter
	gauges metric.Registration // see Engine.registerGauges

	takeovers metric.Float64Histogram
	commits   metric.Float64Histogram
	syncs     metric.Float64Histogram
	checks    metric.Float64Histogram
	bytes     metric.Int64Counter
	ended     metric.Int64Counter
	freed     metric.Int64Counter

	compactions metric.Float64Histogram
	compacted   metric.Int64Counter
	kept        metric.Int64Counter

	commitPaths   metric.Int64Counter
	journalSize   metric.Int64UpDownCounter
	journalClosed metric.Int64Counter
	replayed      metric.Int64Counter
	dropped       metric.Int64Counter

	cacheReads metric.Int64Counter
	cacheSize  metric.Int64UpDownCounter

	volumeBytes metric.Int64Counter
	volumeWait  metric.Float64Counter

	remote remoteMetrics
}

// These attributes are slices, so that passing them allocates nothing on the commit path.
var (
	directPath    = []metric.AddOption{metric.WithAttributes(attribute.String("path", "direct"))}
	journaledPath = []metric.AddOption{metric.WithAttributes(attribute.String("path", "journaled"))}
	cacheHit      = []metric.AddOption{metric.WithAttributes(attribute.String("result", "hit"))}
	cacheMiss     = []metric.AddOption{metric.WithAttributes(attribute.String("result", "miss"))}
)

func volumeAttribute(v *volume.Volume) metric.AddOption {
	return metric.WithAttributes(attribute.String("volume", v.ID))
}

func newMetrics(provider metric.MeterProvider) (*metrics, error) {
	if provider == nil {
		provider = noop.NewMeterProvider()
	}
	meter := provider.Meter("github.com/kaas-rs/kaas/kaas-storage")
	// The buckets reach from a fast disk's sync to the restart of a file server. OpenTelemetry's
	// default buckets assume milliseconds, and would put nearly every value into the first one.
	seconds := metric.WithExplicitBucketBoundaries(.0005, .001, .0025, .005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5, 10, 30, 60)
	m := metrics{meter: meter}
	var errs [20]error
	m.takeovers, errs[0] = meter.Float64Histogram("kaas.storage.takeover.duration", metric.WithUnit("s"), seconds,
		metric.WithDescription("Time to take over a partition, from claim to service."))
	m.commits, errs[1] = meter.Float64Histogram("kaas.storage.commit.duration", metric.WithUnit("s"), seconds,
		metric.WithDescription("Time of one group commit: write, fsync and claim check."))
	m.bytes, errs[2] = meter.Int64Counter("kaas.storage.commit.bytes", metric.WithUnit("By"),
		metric.WithDescription("Bytes of record batches written, including those of the coordinator."))
	m.ended, errs[3] = meter.Int64Counter("kaas.storage.leadership.ended", metric.WithUnit("{leadership}"),
		metric.WithDescription("Partition leaderships that ended by fencing or by an error."))
	m.compactions, errs[4] = meter.Float64Histogram("kaas.storage.compaction.duration", metric.WithUnit("s"), seconds,
		metric.WithDescription("Time to compact a partition, by outcome: ok or failed."))
	m.compacted, errs[5] = meter.Int64Counter("kaas.storage.compaction.read.bytes", metric.WithUnit("By"),
		metric.WithDescription("Bytes of record batches that compaction has read."))
	m.kept, errs[6] = meter.Int64Counter("kaas.storage.compaction.kept.bytes", metric.WithUnit("By"),
		metric.WithDescription("Bytes of record batches that compaction has kept."))
	m.syncs, errs[7] = meter.Float64Histogram("kaas.storage.sync.duration", metric.WithUnit("s"), seconds,
		metric.WithDescription("Time of the fsync of one group commit."))
	m.checks, errs[8] = meter.Float64Histogram("kaas.storage.claim.check.duration", metric.WithUnit("s"), seconds,
		metric.WithDescription("Time of the check, after an fsync, that the broker is still the leader."))
	m.commitPaths, errs[9] = meter.Int64Counter("kaas.storage.commits", metric.WithUnit("{commit}"),
		metric.WithDescription("Group commits, by path: journaled (one fsync for many partitions) or direct."))
	m.journalSize, errs[10] = meter.Int64UpDownCounter("kaas.storage.journal.size", metric.WithUnit("By"),
		metric.WithDescription("Size of this broker's open journals, which a takeover has to read, by volume."))
	m.journalClosed, errs[11] = meter.Int64Counter("kaas.storage.journal.closed", metric.WithUnit("{journal}"),
		metric.WithDescription("Journals that were closed by an error or by fencing, by volume."))
	m.replayed, errs[12] = meter.Int64Counter("kaas.storage.journal.replayed.records", metric.WithUnit("{record}"),
		metric.WithDescription("Records that takeovers found only in a journal."))
	m.freed, errs[13] = meter.Int64Counter("kaas.storage.retention.freed.bytes", metric.WithUnit("By"),
		metric.WithDescription("Bytes of record batches that retention has deleted, by volume."))
	m.dropped, errs[14] = meter.Int64Counter("kaas.storage.takeover.dropped.bytes", metric.WithUnit("By"),
		metric.WithDescription("Bytes after the last valid batch that takeovers took for a torn write, and saved beside the log."))
	m.cacheReads, errs[15] = meter.Int64Counter("kaas.storage.tail.cache.reads", metric.WithUnit("{read}"),
		metric.WithDescription("Reads of a partition that found records, by result: hit (from the tail cache) or miss (from the file)."))
	m.cacheSize, errs[16] = meter.Int64UpDownCounter("kaas.storage.tail.cache.size", metric.WithUnit("By"),
		metric.WithDescription("Memory of the tail cache, which holds recent batches for consumers at the end of a partition."))
	errs[17] = m.remote.register(meter, seconds)
	m.volumeBytes, errs[18] = meter.Int64Counter("kaas.storage.volume.bytes", metric.WithUnit("By"),
		metric.WithDescription("Bytes read and written, by volume and kind: produce, journal, fetch (of old records on a file server), compaction, move, upload, takeover or reserve."))
	m.volumeWait, errs[19] = meter.Float64Counter("kaas.storage.volume.wait", metric.WithUnit("s"),
		metric.WithDescription("Time that reads and writes have waited in the broker for a file server's bandwidth, by volume and kind."))
	return &m, errors.Join(errs[:]...)
}

func (m *metrics) takeover(ctx context.Context, d time.Duration) {
	m.takeovers.Record(ctx, d.Seconds())
}

// commit records a group commit. Its attribute "path" says what it has synced: "direct" for the
// partition's own segments, and "journaled" for a journal. The kinds ownClaim and journalClaim
// differ only in the claim that they check, so both are direct. A commit without a sync has no
// path.
func (m *metrics) commit(ctx context.Context, kind commitKind, d time.Duration, size int64) {
	m.commits.Record(ctx, d.Seconds())
	m.bytes.Add(ctx, size)
	switch kind {
	case ownClaim, journalClaim:
		m.commitPaths.Add(ctx, 1, directPath...)
	case journaled:
		m.commitPaths.Add(ctx, 1, journaledPath...)
	case withoutSync:
	}
}

// sync records the time of a sync. The volume's account of bandwidth needs the same measurement.
func (m *metrics) sync(ctx context.Context, v *volume.Volume, d time.Duration) {
	m.syncs.Record(ctx, d.Seconds())
	v.Bandwidth.NoteSync(d)
}

// check records the time of a claim check. The volume uses it to decide whether checks may overlap
// with later commits.
func (m *metrics) check(ctx context.Context, v *volume.Volume, d time.Duration) {
	m.checks.Record(ctx, d.Seconds())
	v.Overlap.Checked(d)
}

// traffic records the bytes and the waits of one kind of work on a volume.
func (m *metrics) traffic(ctx context.Context, v *volume.Volume, usage bandwidth.Usage) {
	if usage.Bytes > 0 || usage.Waited > 0 {
		labels := metric.WithAttributes(attribute.String("volume", v.ID), attribute.String("kind", usage.Work.String()))
		m.volumeBytes.Add(ctx, usage.Bytes, labels)
		m.volumeWait.Add(ctx, usage.Waited.Seconds(), labels)
	}
}

// compaction records a compaction that has ended. The bytes of a failed one do not count, because
// its output is discarded.
func (m *metrics) compaction(ctx context.Context, d time.Duration, stats compaction.Stats, err error) {
	outcome := "ok"
	if err != nil {
		outcome = "failed"
	}
	m.compactions.Record(ctx, d.Seconds(), metric.WithAttributes(attribute.String("outcome", outcome)))
	if err == nil {
		m.compacted.Add(ctx, stats.BytesRead)
		m.kept.Add(ctx, stats.BytesKept)
	}
}

// journalObserver reports one journal to the metrics and to its volume's count of free space.
type journalObserver struct {
	engine     *Engine
	volume     *volume.Volume
	attributes metric.AddOption
}

func (o journalObserver) Synced(took time.Duration) {
	o.engine.metrics.sync(o.engine.ctx, o.volume, took)
}

func (o journalObserver) Checked(took time.Duration) {
	o.engine.metrics.check(o.engine.ctx, o.volume, took)
}

// Resized gets the growth of the journal after a write, or a negative delta after trimming.
func (o journalObserver) Resized(delta int64) {
	written := max(delta, 0)
	o.volume.Space.Journaled.Add(delta)
	o.volume.Bandwidth.Count(bandwidth.Journal, written)
	// Journaled records take space twice, and Append has charged only their copy in the segment.
	o.volume.Space.Charge(written)
	o.engine.metrics.journalSize.Add(o.engine.ctx, delta, o.attributes)
}

// registerGauges registers the gauges that are summed over the engine's partitions at each
// collection.
func (e *Engine) registerGauges(meter metric.Meter) (metric.Registration, error) {
	segments, segmentsErr := meter.Int64ObservableGauge("kaas.storage.segments", metric.WithUnit("{segment}"),
		metric.WithDescription("Local segments of the partitions that this broker leads."))
	producers, producersErr := meter.Int64ObservableGauge("kaas.storage.producer.states", metric.WithUnit("{state}"),
		metric.WithDescription("Producer states in this broker's memory: one for each idempotent producer and partition."))
	tails, tailsErr := meter.Int64ObservableGauge("kaas.storage.tails.size", metric.WithUnit("By"),
		metric.WithDescription("Bytes after the recovery points of this broker's partitions, which a failover has to copy."))
	if err := errors.Join(segmentsErr, producersErr, tailsErr); err != nil {
		return nil, err
	}
	return meter.RegisterCallback(func(_ context.Context, o metric.Observer) error {
		var segmentCount, producerCount int
		var tailBytes int64
		for _, p := range e.snapshot().all {
			segmentCount += len(*p.segments.Load())
			producerCount += p.producerCount()
			tailBytes += p.tailBytes()
		}
		o.ObserveInt64(segments, int64(segmentCount))
		o.ObserveInt64(producers, int64(producerCount))
		o.ObserveInt64(tails, tailBytes)
		return nil
	}, segments, producers, tails)
}
