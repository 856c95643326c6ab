package fetcher

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"
	"golang.org/x/sync/semaphore"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/progress"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/traffic"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/mirror/source"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/ownership"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

const (
	// changeInterval collects the changes of many partitions, as during a start, into one pass.
	changeInterval = 50 * time.Millisecond
	firstBackoff   = 100 * time.Millisecond
	maxBackoff     = 5 * time.Second
	// parallelManifests limits promotions and moves of a log start: each file call holds a thread.
	parallelManifests = 32
)

// Options are what a Fetcher works with. All but Logger are required.
type Options struct {
	Catalog    *catalog.Catalog
	Partitions *ownership.Manager
	Dialer     source.Dialer
	Traffic    *traffic.Topics
	Logger     zerolog.Logger
}

// Fetcher is the mirroring task of one broker. It is safe for concurrent use.
type Fetcher struct {
	options   Options
	memory    *memory
	manifests *semaphore.Weighted
	changed   chan struct{}
	work      sync.WaitGroup
	mirrors   map[string]*mirror // used only by Run
	copied    copiedBytes

	policy     atomic.Pointer[policy.Policy]
	partitions atomic.Pointer[map[*storage.Partition]*partition] // replaced, never changed
}

// New returns a Fetcher that does nothing before Run.
func New(o Options) *Fetcher {
	f := &Fetcher{
		options: o, memory: newMemory(), manifests: semaphore.NewWeighted(parallelManifests),
		changed: make(chan struct{}, 1), mirrors: map[string]*mirror{}, copied: copiedBytes{byMirror: map[string]int64{}},
	}
	f.policy.Store(&policy.Policy{})
	f.partitions.Store(&map[*storage.Partition]*partition{})
	return f
}

// ApplyPolicy sets the definitions of the mirrors. It never blocks.
func (f *Fetcher) ApplyPolicy(p *policy.Policy) {
	if former := f.policy.Swap(p); len(former.Mirrors)+len(p.Mirrors) > 0 {
		wake(f.changed)
	}
}

// Progress describes a mirror's partitions that this broker leads, promoted ones too, in no order.
// An empty name selects all mirrors. It never waits for the source or for a file operation.
func (f *Fetcher) Progress(mirror string) []progress.Partition {
	var all []progress.Partition
	for _, p := range *f.partitions.Load() {
		if (mirror == "" || p.mirror == mirror) && p.log.Err() == nil {
			all = append(all, p.progress())
		}
	}
	return all
}

// Run works until ctx ends. No error of a source or of a partition ends it.
func (f *Fetcher) Run(ctx context.Context) error {
	defer f.work.Wait()
	defer f.options.Catalog.Watch(f.changed)()
	for ctx.Err() == nil {
		f.updateMirrors(ctx, f.updatePartitions(ctx))
		_ = retry.Sleep(ctx, changeInterval)
		select {
		case <-f.changed:
		case <-f.options.Partitions.LeadingChanged():
		case <-ctx.Done():
		}
	}
	return nil
}

// updatePartitions starts the promotions that are due, and returns the partitions that are to be
// fetched, by mirror.
func (f *Fetcher) updatePartitions(ctx context.Context) map[string][]*partition {
	snapshot := f.options.Catalog.Snapshot()
	list := f.options.Partitions.Leading
	if snapshot.Counts().Mirrored == 0 {
		list = f.options.Partitions.Awake // a partition may still follow a mirror that is deleted
	}
	leading := list()
	before, now := *f.partitions.Load(), map[*storage.Partition]*partition{}
	following := map[string][]*partition{}
	for _, led := range leading {
		topic, known := snapshot.ByID(led.TopicID)
		if !known || topic.Mirror.Name == "" && !led.Partition.Following() {
			continue
		}
		p := before[led.Partition]
		if p == nil {
			p = newPartition(topic, led, f.options.Logger)
		}
		now[p.log] = p
		p.setState(topic.Mirror.State)
		switch {
		case !p.log.Following():
		case topic.Mirror.Follows():
			following[p.mirror] = append(following[p.mirror], p)
		case !p.retired.Swap(true):
			f.work.Go(func() { f.promote(ctx, p) })
		}
	}
	for log, p := range before {
		if now[log] == nil {
			p.retired.Store(true)
		}
	}
	f.partitions.Store(&now)
	return following
}

// updateMirrors replaces a mirror whose definition has changed. The new one starts only when the
// old one has ended, so that no partition is fetched twice.
func (f *Fetcher) updateMirrors(ctx context.Context, following map[string][]*partition) {
	defined := f.policy.Load().Mirrors
	for name, m := range f.mirrors {
		if m.ended.Load() {
			delete(f.mirrors, name)
		} else if len(following[name]) == 0 || m.definition != definitionOf(defined[name]) {
			m.stop()
		}
	}
	for name, partitions := range following {
		if d, known := defined[name]; known && !d.Paused && f.mirrors[name] == nil {
			f.mirrors[name] = f.startMirror(ctx, definitionOf(d))
		}
		if m := f.mirrors[name]; m != nil {
			m.add(partitions)
		}
	}
}

// promote retries until the leadership ends. It needs nothing from the source, which may be gone.
func (f *Fetcher) promote(ctx context.Context, p *partition) {
	backoff := retry.Backoff{Initial: firstBackoff, Max: maxBackoff}
	for ctx.Err() == nil && p.log.Err() == nil {
		err := f.writeManifest(ctx, func() error { return p.log.Promote(ctx) })
		if err == nil {
			p.logger.Info().Int64("offset", p.log.Mirror().End).Msg("partition promoted")
			return
		}
		p.interrupt(err)
		_ = retry.Sleep(ctx, backoff.Next())
	}
}

func (f *Fetcher) writeManifest(ctx context.Context, write func() error) error {
	if err := f.manifests.Acquire(ctx, 1); err != nil {
		return err
	}
	defer f.manifests.Release(1)
	return write()
}

func wake(ch chan<- struct{}) {
	select {
	case ch <- struct{}{}:
	default:
	}
}

// await returns after a wake-up or a timeout, or when ctx ends.
func await(ctx context.Context, woken <-chan struct{}, timeout time.Duration) {
	select {
	case <-woken:
	case <-time.After(timeout):
	case <-ctx.Done():
	}
}
