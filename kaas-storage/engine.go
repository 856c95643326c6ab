package storage

import (
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"
	"go.opentelemetry.io/otel/metric"
	"golang.org/x/sync/semaphore"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage/clock"
	"github.com/kaas-rs/kaas/kaas-storage/internal/readahead"
	"github.com/kaas-rs/kaas/kaas-storage/internal/recovery"
	"github.com/kaas-rs/kaas/kaas-storage/internal/segment"
	"github.com/kaas-rs/kaas/kaas-storage/internal/tailcache"
	"github.com/kaas-rs/kaas/kaas-storage/internal/volume"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Options configure an engine. The zero value works: it logs and measures nothing.
type Options struct {
	Logger        zerolog.Logger
	MeterProvider metric.MeterProvider // nil: no metrics
	// DecodeCounters counts the places that decode records. It may be nil.
	DecodeCounters *batch.DecodeCounters
	// Decompress shares memory with the program's other work. Searches by time, compaction and the
	// comparison of retries pass it each compressed batch that they read. It waits for memory, and
	// calls decode with its amount, again with more if that was exceeded. It returns an error if it
	// can give less than both the batch and batch.DefaultLimit need. Of a large batch that is still
	// to be read, it gets only the header. Nil gives that limit to two batches at a time.
	Decompress func(ctx context.Context, b batch.Batch, decode func(batch.Limit) (exceeded bool)) error
	IODeadline time.Duration // for one file operation; 0 means 30 s
	// RetentionInterval is the time between retention passes. Zero means 5 min, negative means
	// never.
	RetentionInterval time.Duration
	// IdleAfter is the time without an append after which files are closed. Zero means 5 s.
	IdleAfter time.Duration
	// Clock determines the age of records and producers. If the time of the volume's file system is
	// earlier, that counts instead, so that a clock that is ahead removes nothing too soon. If
	// Clock is nil, the engine creates one.
	Clock *clock.Clock
	// MaxProducers limits the producer states of all partitions together, at 400 bytes each. Zero
	// means 1,000,000. One partition keeps at most 250,000. Producers of the last five minutes are
	// never forgotten, so at the limit new ones get ErrTooManyProducers. Takeovers may load five times
	// as many, and then fail with ErrProducersDoNotFit.
	MaxProducers int

	// CheckpointAfter is how long a partition with under 1 MiB after its recovery point is idle
	// before a checkpoint; 0 means IdleAfter.
	CheckpointAfter time.Duration
	// CheckpointEarly makes those checkpoints after IdleAfter instead, because damage after the
	// recovery point can be mistaken for a crash. On a local disk it applies to all of them. On a
	// file server it applies to as many as add a few percent to the server's calls. A manifest
	// above 64 KiB is not written early for a tail that is smaller than itself.
	CheckpointEarly bool
	// MaxOpenPartitions is how many partitions, the most recently appended to, keep their active
	// segment open while they are idle. That takes one descriptor each, and four at most.
	MaxOpenPartitions int
	// CommitInterval is the least time between two syncs of a journal, and between two small
	// commits of an unbound partition. It trades latency for fewer file calls.
	CommitInterval time.Duration
	Journal        JournalOptions
	// TailCacheBytes bounds the memory for copies of recent batches, which serve consumers at the end
	// of a partition without a file call. 0 means no cache.
	TailCacheBytes int64

	// CompactionInterval is the time between compaction passes. Zero means 15 s, negative means
	// never [log.cleaner.backoff.ms].
	CompactionInterval time.Duration
	// CompactionMemory is the size in bytes of a compaction's key map; each volume runs one at a
	// time. Zero means 16 MiB [log.cleaner.dedupe.buffer.size].
	CompactionMemory int

	Remote RemoteOptions

	// Cluster describes the processes that share the volumes. Nil means that there is only this one.
	Cluster Cluster
}

// Cluster tells an engine about the other processes on its volumes. It is asked once a second, and
// must not block.
type Cluster interface {
	// Brokers counts the processes that may have records in write buffers. Each volume keeps a
	// reserve, a file that only occupies space, so that those records still fit when it is full.
	Brokers() int
	// FailingOver reports whether this process waits for an election or for takeovers. On a saturated
	// volume, large commits and background work then pause, for at most 10 seconds in a minute.
	FailingOver() bool
}

func (o Options) withDefaults() Options {
	if o.IODeadline <= 0 {
		o.IODeadline = 30 * time.Second
	}
	if o.RetentionInterval == 0 {
		o.RetentionInterval = 5 * time.Minute
	}
	if o.IdleAfter <= 0 {
		o.IdleAfter = 5 * time.Second
	}
	if o.CompactionInterval == 0 {
		o.CompactionInterval = 15 * time.Second
	}
	if o.CompactionMemory <= 0 {
		o.CompactionMemory = 16 << 20
	}
	if o.MaxProducers <= 0 {
		o.MaxProducers = defaultMaxProducers
	}
	if o.Clock == nil {
		o.Clock = clock.New(time.Now)
	}
	if o.Decompress == nil {
		o.Decompress = twoAtATime()
	}
	o.Journal = o.Journal.withDefaults()
	return o
}

// twoAtATime is the default of Options.Decompress. A batch of a few kilobytes can take batch.DefaultLimit.
func twoAtATime() func(context.Context, batch.Batch, func(batch.Limit) bool) error {
	places := semaphore.NewWeighted(2)
	return func(ctx context.Context, _ batch.Batch, decode func(batch.Limit) bool) error {
		if places.Acquire(ctx, 1) != nil {
			return context.Cause(ctx)
		}
		defer places.Release(1)
		decode(batch.DefaultLimit)
		return nil
	}
}

// decompress calls decode with the limit for a batch. See Decompress.
func (o *Options) decompress(ctx context.Context, b batch.Batch, decode func(batch.Limit) (exceeded bool)) error {
	if b.Compression() == batch.None {
		decode(batch.DefaultLimit)
		return nil
	}
	return o.Decompress(ctx, b, decode)
}

// journalDeadline bounds a file call on a journal. It is shorter than IODeadline because a direct
// commit follows a journal call that has timed out.
func (o *Options) journalDeadline() time.Duration { return o.IODeadline / 2 }

// Engine owns what the partitions of one process share: background work and its limits. One
// goroutine, housekeep, starts the periodic work of its partitions and volumes.
type Engine struct {
	options Options
	metrics *metrics
	ctx     context.Context // ends the background work; set by NewEngine, ended by Close
	stop    context.CancelFunc
	work    sync.WaitGroup

	compaction compactionLimits
	journals   journals
	remote     *remoteTier
	tailCache  *tailcache.Cache // nil without Options.TailCacheBytes
	readAhead  readahead.Budget
	buffers    segment.BufferBudget
	producers  recovery.ProducerBudget

	commitQueue atomic.Int64 // nanoseconds; see SetIOLimits

	mu         sync.Mutex
	closed     bool
	partitions map[*Partition]struct{}
	roster     *roster // see snapshot; nil after partitions has changed
	unnamed    *Volume // stands in for the volume of partitions that were given none
}

// NewEngine starts the background work; Close ends it.
func NewEngine(o Options) (*Engine, error) {
	o = o.withDefaults()
	m, err := newMetrics(o.MeterProvider)
	if err != nil {
		return nil, fmt.Errorf("storage metrics: %w", err)
	}
	e := &Engine{options: o, metrics: m, partitions: make(map[*Partition]struct{})}
	e.unnamed = &Volume{volume.New(nil, "", 0), newVolumeUpkeep()}
	e.journals.places = map[recovery.JournalPlace]*journalSet{}
	e.journals.takeovers = map[chan struct{}]struct{}{}
	e.producers.Limit = min(o.MaxProducers, math.MaxInt/storedProducersFactor) * storedProducersFactor
	e.buffers.Limit = max(o.Journal.BufferBytes, 0)
	if o.TailCacheBytes > 0 {
		e.tailCache = tailcache.New(o.TailCacheBytes)
	}
	e.remote = newRemoteTier(o.Remote, &m.remote)
	e.SetRemoteLimits(o.Remote.Copiers, o.Remote.CopyBytesPerSecond)
	e.SetCompaction(o.CompactionInterval, o.CompactionMemory)
	m.gauges, err = e.registerGauges(m.meter)
	if err != nil {
		return nil, fmt.Errorf("storage metrics: %w", err)
	}
	e.ctx, e.stop = context.WithCancel(context.Background())
	e.work.Go(e.housekeep)
	return e, nil
}

// Close abandons the partitions that are still open and waits for all background work. After
// Options.IODeadline it gives up and returns ErrStalled.
func (e *Engine) Close() error {
	e.mu.Lock()
	e.closed = true
	open := make([]*Partition, 0, len(e.partitions))
	for p := range e.partitions {
		open = append(open, p)
	}
	e.mu.Unlock()
	for _, p := range open {
		p.Abandon()
	}
	e.stop()
	_ = e.metrics.gauges.Unregister() // after an error they report an empty engine
	done := make(chan struct{})
	go func() {
		e.work.Wait()
		for _, set := range e.journals.list() {
			set.foreign.CloseUnused(0)
		}
		close(done)
	}()
	timer := time.NewTimer(e.options.IODeadline)
	defer timer.Stop()
	select {
	case <-done:
		return nil
	case <-timer.C:
		return fmt.Errorf("close engine: %w", ErrStalled)
	}
}

// dispose removes a partition whose leadership has ended from the engine. It closes the partition
// in the background, once its last file operation has returned.
func (e *Engine) dispose(p *Partition) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if _, known := e.partitions[p]; known {
		delete(e.partitions, p)
		e.roster = nil
		e.work.Go(p.close)
	}
}

// start runs f on a goroutine that Close waits for.
func (e *Engine) start(f func()) error {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.closed {
		return fmt.Errorf("engine: %w", ErrClosed)
	}
	e.work.Go(f)
	return nil
}

// startUnless is like start, for periodic work. It sets running while f runs, and does nothing if
// running is already set.
func (e *Engine) startUnless(running *atomic.Bool, f func()) {
	if running.CompareAndSwap(false, true) {
		_ = e.start(func() { // fails only when the engine is closed
			defer running.Store(false)
			f()
		})
	}
}

func (e *Engine) isClosed() bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.closed
}

// blocking runs f, which makes file calls, with a permit of the volume. If ctx ends first, blocking
// returns and f continues in the background. Whenever blocking returns an error, the discard
// functions run once f is no longer running, so they can close what f was given.
func (e *Engine) blocking(ctx context.Context, v *volume.Volume, f func() error, discard ...func()) error {
	call := vfs.BoundedCall{Slots: v.Permits, Go: e.start}
	if len(discard) > 0 {
		call.Discard = func() {
			for _, d := range discard {
				d()
			}
		}
	}
	return call.Run(ctx, f)
}

// roster lists the engine's partitions. It is kept until they change, so that housekeeping makes no
// garbage in proportion to their number.
type roster struct {
	all []*Partition // never changes
}

// snapshot returns the current roster. It is unrelated to the snapshots of logs.
func (e *Engine) snapshot() *roster {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.roster == nil {
		e.roster = &roster{all: slices.AppendSeq(make([]*Partition, 0, len(e.partitions)), maps.Keys(e.partitions))}
	}
	return e.roster
}

// housekeep looks once a second at free space, idle partitions, remembered producers and, when
// their time has come, retention and compaction.
func (e *Engine) housekeep() {
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	lastRetention := time.Now()
	var partitions rounds
	for {
		select {
		case <-e.ctx.Done():
			return
		case <-tick.C:
		}
		retain := e.options.RetentionInterval > 0 && time.Since(lastRetention) >= e.options.RetentionInterval
		if retain {
			lastRetention = time.Now()
		}
		e.sweep(&partitions, retain)
	}
}

// sweep is one round of housekeep. With retain, it also starts retention in each partition.
func (e *Engine) sweep(partitions *rounds, retain bool) {
	partitions.update(e.snapshot())
	sets := e.journals.list()
	due := partitions.selectDue(sets, retain)
	dueByVolume := groupByVolume(due)
	for _, set := range sets {
		set.housekeep(dueByVolume[set.Volume])
	}
	e.tendPartitions(partitions.recency, due, retain)
	e.boundProducers(partitions.recency)
	brokers := 1
	failingOver := false
	if cluster := e.options.Cluster; cluster != nil {
		brokers = max(cluster.Brokers(), 1)
		failingOver = cluster.FailingOver()
	}
	// The volumes come last, because refresh scans the partitions too, on another goroutine.
	// Running beside the scans above, it would take a second core from requests.
	for v, onVolume := range partitions.byVolume {
		u := onVolume[0].upkeep // all partitions of a volume share it
		e.compactIfDue(u.compactions, onVolume)
		e.reviewBandwidth(v, failingOver)
		if !v.Space.Limited() {
			continue // its free space is not measured
		}
		// A failover must copy all tails. On a file server that is slow, so checkpoints keep their
		// sum within a budget. FS is nil for Engine.unnamed.
		if v.FS != nil && !v.Local && v.Space.TailBytes.Load() > tailBudget {
			shortenTails(dueByVolume[v])
		}
		e.reserveForBuffers(v, u, brokers)
		// Each volume is refreshed on its own goroutine, so that one that hangs delays no other.
		if u.refreshing.CompareAndSwap(false, true) {
			e.work.Go(func() {
				defer u.refreshing.Store(false)
				e.refresh(v, u, len(onVolume), dueByVolume[v])
			})
		}
	}
}

// cleanupTimeout is how long a call may still close and remove files after its context has ended.
const cleanupTimeout = time.Second

// unlessHung runs call, which ends soon after ctx unless a file call hangs. In that case it abandons
// call, and returns ErrStalled with the error of ctx.
func unlessHung(ctx context.Context, call func() error) error {
	if ctx.Done() == nil {
		return call()
	}
	var returned atomic.Bool
	err := vfs.BoundedCall{Grace: cleanupTimeout}.Run(ctx, func() error {
		defer returned.Store(true)
		return call()
	})
	if !returned.Load() {
		return fmt.Errorf("%w: %w", ErrStalled, context.Cause(ctx))
	}
	return err
}
