package sharepartition

import (
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"
	"go.opentelemetry.io/otel/metric"

	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/groupconfig"
	"github.com/kaas-rs/kaas/kaas-coordinator/share"
	"github.com/kaas-rs/kaas/kaas-storage"
)

const (
	// MaxLoaded is how many share-partitions a broker keeps in memory.
	MaxLoaded = 100_000
	// maxUnfinished is the number of unfinished records from which a broker acquires no new ones.
	maxUnfinished = 4_000_000

	sweepInterval = 5 * time.Second
	idleTimeout   = time.Minute
)

// Store reaches the coordinator of a group. Unless a call fails as a whole, it has one result for
// each element.
type Store interface {
	LoadShares(ctx context.Context, group string, loads []share.Load) ([]share.Loaded, error)
	WriteShares(ctx context.Context, group string, writes []share.Write) ([]error, error)
}

// Options are what a Manager works with. All but Logger are required.
type Options struct {
	Store       Store
	DeadLetters DeadLetters
	// Settings returns a group's current settings. It must not block.
	Settings func(group string) groupconfig.Share
	// Now is the wall clock, for an offset reset by duration.
	Now func() time.Time
	// Records counts deliveries by outcome.
	Records metric.Int64Counter
	Logger  zerolog.Logger
}

// Source names a share-partition, and the leadership that serves its records.
type Source struct {
	Group     string
	Partition share.Partition
	Log       *storage.Partition
}

// Mark orders events on this broker. Unlike times, no two are equal.
type Mark uint64

// Manager holds the share-partitions of one broker. It is safe for concurrent use.
type Manager struct {
	options          Options
	labels           [outcomes]metric.AddOption
	dropLog, failLog zerolog.Logger
	marks            atomic.Uint64
	unfinished       atomic.Int64
	buffers          sync.Pool // of *[scanBytes]byte

	ctx     context.Context // of the workers
	cancel  context.CancelFunc
	workers sync.WaitGroup

	mu     sync.Mutex
	groups map[string]*group
	count  int // of partitions
}

// group is guarded by Manager.mu.
type group struct {
	partitions             map[share.Partition]*Partition
	loads, writes, letters queue
}

// New returns a Manager. Run must be called if it is used.
func New(o Options) *Manager {
	m := &Manager{
		options: o, labels: outcomeLabels(), groups: map[string]*group{},
		dropLog: o.Logger.Sample(&zerolog.BurstSampler{Burst: 10, Period: 10 * time.Second}),
		failLog: o.Logger.Sample(&zerolog.BurstSampler{Burst: 1, Period: 10 * time.Second}),
		buffers: sync.Pool{New: func() any { return new([scanBytes]byte) }},
	}
	m.ctx, m.cancel = context.WithCancel(context.Background())
	return m
}

// Run checks state epochs and unloads idle share-partitions. When ctx ends it unloads all of them,
// and returns nil.
func (m *Manager) Run(ctx context.Context) error {
	ticker := time.NewTicker(sweepInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
			m.each((*Partition).sweep)
		case <-ctx.Done():
			m.cancel()
			m.each((*Partition).unload)
			m.workers.Wait()
			return nil
		}
	}
}

// Mark returns a mark above all earlier ones.
func (m *Manager) Mark() Mark { return Mark(m.marks.Add(1)) }

// Open returns a share-partition, and begins to load it if necessary. It returns nil if the broker
// cannot load any more. The error is why the leadership has ended.
func (m *Manager) Open(of Source) (*Partition, error) {
	for {
		if err := of.Log.Err(); err != nil {
			return nil, err
		}
		p := m.findOrAdd(of)
		switch {
		case p == nil || p.source.Log == of.Log:
			return p, nil
		case p.source.Log.Epoch() > of.Log.Epoch():
			return nil, storage.ErrFenced
		}
		p.unload()
	}
}

// Release ends all locks of a member.
func (m *Manager) Release(group, member string) {
	var partitions []*Partition
	m.mu.Lock()
	if g := m.groups[group]; g != nil {
		partitions = slices.Collect(maps.Values(g.partitions))
	}
	m.mu.Unlock()
	for _, p := range partitions {
		p.unlock(func(l lock) bool { return l.member == member }, released)
	}
}

// LockDuration returns how long the members of a group hold the records that they acquire.
func (m *Manager) LockDuration(group string) time.Duration {
	return m.options.Settings(group).LockDuration
}

func (m *Manager) find(of Source) *Partition {
	m.mu.Lock()
	defer m.mu.Unlock()
	if g := m.groups[of.Group]; g != nil {
		return g.partitions[of.Partition]
	}
	return nil
}

func (m *Manager) findOrAdd(of Source) *Partition {
	m.mu.Lock()
	defer m.mu.Unlock()
	g := m.groups[of.Group]
	switch {
	case g != nil && g.partitions[of.Partition] != nil:
		return g.partitions[of.Partition]
	case m.ctx.Err() != nil:
		return nil
	case m.count >= MaxLoaded:
		m.failLog.Warn().Func(of.describe).Int("limit", MaxLoaded).Msg("share-partition is not served: too many are in use on this broker")
		return nil
	case g == nil:
		g = &group{
			partitions: map[share.Partition]*Partition{},
			loads:      queue{send: m.load}, writes: queue{send: m.write}, letters: queue{send: m.writeLetters},
		}
		m.groups[of.Group] = g
	}
	p := &Partition{
		manager: m, group: g, source: of, start: share.NoStart, used: time.Now(),
		reading: make(chan struct{}, 1), progressed: make(chan struct{}), watchers: map[chan<- struct{}]struct{}{},
	}
	g.partitions[of.Partition] = p
	m.count++
	m.pushLocked(&g.loads, p)
	return p
}

func (m *Manager) remove(p *Partition) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.count--
	delete(p.group.partitions, p.source.Partition)
	if len(p.group.partitions) == 0 {
		delete(m.groups, p.source.Group)
	}
}

func (m *Manager) each(visit func(*Partition)) {
	m.mu.Lock()
	all := make([]*Partition, 0, m.count)
	for _, g := range m.groups {
		all = slices.AppendSeq(all, maps.Values(g.partitions))
	}
	m.mu.Unlock()
	for _, p := range all {
		visit(p)
	}
}
