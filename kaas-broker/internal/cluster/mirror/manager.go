package mirror

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/google/uuid"
	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/progress"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/audit"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/mirror/source"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/metastore"
	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-coordinator/offset"
)

// Options are the parts of a controller's term that mirrors work with. All are required.
type Options struct {
	// ClusterID is what Kafka clients see as the id of this cluster.
	ClusterID string
	// Assignments must also change with each change of the policy.
	Assignments  *assignment.Store
	Topics       *metastore.Store
	Policy       func() *policy.Policy
	ChangePolicy func(context.Context, func(next *policy.Policy) error) (*policy.Policy, error)
	// Settings are the broker settings in force, which give topics their defaults.
	Settings func() config.Values
	// Authorization is that of this broker.
	Authorization config.Authorization
	// StreamsEnabled reports whether applications can use the Streams rebalance protocol here.
	StreamsEnabled func() bool
	ProducerIDs    ProducerIDs
	Brokers        Brokers
	Dialer         source.Dialer
	Audit          *audit.Log
	Logger         zerolog.Logger
}

// ProducerIDs is the cluster's supply of producer ids, a *clusterdir.Dir.
type ProducerIDs interface {
	ProducerIDsUsed() (bool, error)
	SkipProducerIDs(time.Time) error
}

// Brokers reaches the leaders and the group coordinators of this cluster.
type Brokers interface {
	// Progress leaves out the partitions whose leaders do not answer. For the mirror "" it reports
	// only offsets, of any topic.
	Progress(ctx context.Context, mirror string, keys []assignment.Key) map[assignment.Key]progress.Partition
	ImportOffsets(context.Context, offset.Snapshot, []coordinator.GroupImport) []coordinator.ImportResult
	// ImportedOffsets may return some groups with an error.
	ImportedOffsets(ctx context.Context, topics []uuid.UUID) ([]coordinator.GroupImport, error)
	ReadBatchHeader(ctx context.Context, key assignment.Key, offset int64) ([]byte, error)
}

// Manager runs the mirrors during one term. It is safe for concurrent use.
type Manager struct {
	options   Options
	snapshots atomic.Int64 // numbers the snapshots of this term
	changed   signal

	mu      sync.Mutex
	mirrors map[string]*mirror
}

// New returns a manager that accepts changes at once, and copies while Run runs.
func New(o Options) *Manager {
	return &Manager{options: o, changed: newSignal(), mirrors: map[string]*mirror{}}
}

// Run keeps a session running for each mirror, until ctx ends.
func (g *Manager) Run(ctx context.Context) {
	defer g.options.Assignments.Watch(g.changed)()
	var work sync.WaitGroup
	defer work.Wait()
	running := map[*mirror]*session{}
	for {
		for m, s := range running {
			if !s.isCurrent() {
				s.stop()
				delete(running, m)
			}
		}
		for name, d := range g.options.Policy().Mirrors {
			if m, err := g.find(name); err == nil && running[m] == nil {
				ctx, stop := context.WithCancel(ctx)
				s := &session{mirror: m, scope: scopeOf(d), stop: stop}
				running[m] = s
				work.Go(func() { s.run(ctx) })
			}
		}
		select {
		case <-g.changed:
		case <-ctx.Done():
			return
		}
	}
}

// find returns a mirror that the policy defines.
func (g *Manager) find(name string) (*mirror, error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if _, defined := g.options.Policy().Mirrors[name]; !defined {
		return nil, notFound(name)
	}
	if g.mirrors[name] == nil {
		g.mirrors[name] = newMirror(g, name)
	}
	return g.mirrors[name], nil
}

// forget makes a later mirror of the same name start afresh.
func (g *Manager) forget(m *mirror) {
	g.mu.Lock()
	defer g.mu.Unlock()
	m.deleted.Store(true)
	delete(g.mirrors, m.name)
	g.changed.send()
}

// Status describes a mirror from memory.
// topics are those of adminapi.MirrorQuery.
func (g *Manager) Status(name string, topics ...string) (adminapi.MirrorStatus, error) {
	m, err := g.find(name)
	if err != nil {
		return adminapi.MirrorStatus{}, err
	}
	if len(topics) > 0 {
		if copies := m.describeCopies(topics); copies != nil {
			return adminapi.MirrorStatus{Name: name, Topics: copies}, nil
		}
	}
	return m.status(), nil
}

// Statuses describes all mirrors, sorted by name.
func (g *Manager) Statuses() []adminapi.MirrorStatus {
	all := []adminapi.MirrorStatus{}
	for _, name := range slices.Sorted(maps.Keys(g.options.Policy().Mirrors)) {
		if status, err := g.Status(name); err == nil {
			all = append(all, status)
		}
	}
	return all
}

// changePolicy does not fail for a broker that is late: it gets the policy with the next
// assignment.
func (o *Options) changePolicy(ctx context.Context, edit func(next *policy.Policy) error) error {
	if _, err := o.ChangePolicy(ctx, edit); !errors.Is(err, active.ErrUnconfirmed) {
		return err
	}
	return nil
}
