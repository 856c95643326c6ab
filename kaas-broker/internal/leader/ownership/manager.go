package ownership

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/google/uuid"
	"github.com/rs/zerolog"
	"go.opentelemetry.io/otel/trace"
	"go.opentelemetry.io/otel/trace/noop"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/logends"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/volumes"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage"
)

// Why a partition is not served. ErrTakingOver is transient; ErrUnavailable wraps its cause.
var (
	ErrTakingOver  = errors.New("partition is being taken over")
	ErrUnavailable = errors.New("partition cannot be taken over")
	// ErrUnknownPartition: the topic has no such partition, or has been deleted.
	ErrUnknownPartition = errors.New("unknown partition")
)

// TakeoverError is ErrTakingOver with what decides how long a request should wait.
type TakeoverError struct {
	Partition string
	// Since is when the former leader released the partition, or else when the takeover was queued.
	Since time.Time
	// Throttled says that the partition is idle, and that a failover takes the busy ones over first.
	Throttled bool
}

func (e *TakeoverError) Error() string { return e.Partition + ": " + ErrTakingOver.Error() }

func (*TakeoverError) Unwrap() error { return ErrTakingOver }

// Options are what a manager works with. Engine, Volumes and Catalog are required.
type Options struct {
	Engine  *storage.Engine
	Volumes *volumes.Pool
	Catalog *catalog.Catalog
	// LogEnds keeps how far each log has come, so that a takeover notices a shorter one. May be nil.
	LogEnds *logends.Store
	// ClusterID begins the keys of the partitions' remote segments.
	ClusterID string
	// MaxSegmentBytes caps the topics' segment.bytes, so that memory can be given back in small
	// pieces; 0 means no cap.
	MaxSegmentBytes int64
	// MoveBytesPerSecond bounds the copying of each partition that moves to another volume; 0 means
	// no bound.
	MoveBytesPerSecond int64
	// Parallel is how many takeovers run at a time on each volume; 0 means 64.
	Parallel int
	// Background is how many of them may be of partitions that no request waits for; 0 means all.
	Background int
	// TakeoverTimeout ends one takeover that makes no progress; 0 means two minutes.
	TakeoverTimeout time.Duration
	// Slots are the coordinator's partitions, which are kept open too; nil: there are none.
	Slots *Slots
	// CheckAssigned is called in each takeover before the former leader is fenced, and its error
	// stops the takeover; see storage.TakeOptions. With a Plan, the plan's check is used instead.
	// May be nil.
	CheckAssigned func() error
	// Admit is called after CheckAssigned or the plan's check, and may refuse a takeover for now.
	// May be nil.
	Admit func() error
	// Plan selects the partitions that this broker should lead; nil: all.
	Plan Plan
	// Changed is called when the set of partitions that this broker leads changes. It must not
	// block or call the manager. May be nil.
	Changed func()
	// OnLeaderChange is called for each handover, takeover or replay of a slot that clients probably
	// wait for; see broker.Options.OnLeaderChange. It must not block. May be nil.
	OnLeaderChange func()
	// Arrived records that a partition has been moved to another volume. It is called until the
	// catalog shows that location. nil: the controller records it from the report of Led.
	Arrived func(context.Context, active.Led) error
	// Fenced is called when another process has taken over a partition on the default volume. The
	// manager then leaves the partition to that process. It must not block. nil: the manager takes
	// the partition back after a second, as it does on other volumes.
	Fenced func(label string, err error)
	// Unsafe is called when a takeover has shown that a volume, or volumes.ClusterDir, does not
	// fence. It must not block. May be nil.
	Unsafe func(volume string, err error)
	// Failed is called with the error that ends a leadership. It also gets the error of each failed
	// takeover of a partition that this broker had open, or that it has asked another broker to hand
	// over. It must not block, or call the manager. May be nil.
	Failed func(k assignment.Key, volume string, err error)
	// FenceTransactions aborts the open transactions that a planned repair may break, and returns
	// them. With dryRun it only lists them. An error prevents the repair. May be nil.
	FenceTransactions func(ctx context.Context, k assignment.Key, plan storage.Repair, dryRun bool) ([]adminapi.UnfinishedTransaction, error)
	// ConfirmConfig is storage.TakeOptions.ConfirmConfig for the partitions of a topic. May be nil.
	ConfirmConfig func(ctx context.Context, topic uuid.UUID) (storage.Config, error)
	// Abandoning is called before a partition of a deleted topic is abandoned. May be nil.
	Abandoning func(context.Context, *storage.Partition)
	Logger     zerolog.Logger
	// Tracer gets a span for each takeover; nil: there are none.
	Tracer trace.Tracer
}

const (
	// Each takeover in a file call occupies a thread. Fewer would save memory, but slow the start
	// of many partitions, most of all on a distant file server.
	defaultParallel        = 64
	defaultTakeoverTimeout = 2 * time.Minute
	// The delay after a failed takeover doubles from firstRetry up to lastRetry.
	firstRetry = time.Second
	lastRetry  = 30 * time.Second
	// failuresPerLog is how many failed takeovers of a partition in a row share one log line.
	failuresPerLog = 10
)

// Manager keeps every partition and slot open that is assigned to this broker. Its inputs are the
// catalog, the plan, the state of the volumes, and the engine's reports that a leadership has
// ended. After each change it compares the entries with them, and queues the takeovers that are
// missing.
//
// Manager keeps these invariants:
//
//   - It never starts a takeover of a partition that it leads or moves, and never two of one
//     partition. Either would fence its own leadership. A renewal or a repair hands over first.
//   - A partition whose leadership has ended stays in its entry until the next takeover succeeds,
//     so that it can still serve reads; see serveLocked.
//   - A partition that is assigned to another broker is served until that broker asks for it, or
//     fences it.
//   - A failed takeover is repeated with a backoff for as long as the partition is assigned here.
//   - The mutex is never held across a file call or a wait, so a volume that hangs blocks no
//     request for another one.
//
// Safety does not depend on any of this. If two managers believe that they lead a partition, the
// engine's claims let only one of them acknowledge.
type Manager struct {
	options Options
	ctx     context.Context // of the takeovers; ended by Shutdown
	stop    context.CancelFunc
	work    sync.WaitGroup

	handovers  handoverQueue
	lastSearch atomic.Pointer[search] // see troubled

	mu           sync.Mutex
	closed       bool
	pacingEnds   time.Time // when handovers stop waiting for turns, or zero; see LimitPacing
	entries      map[assignment.Key]*entry
	topics       map[uuid.UUID]*catalog.Topic
	census       *census
	followed     *catalog.Snapshot           // in the last call of follow
	revisit      map[uuid.UUID]bool          // topics that gained or lost entries since, outside of follow
	departing    map[uuid.UUID]chan struct{} // topics whose files are being closed; see depart
	unbinding    map[uuid.UUID]chan struct{} // topics whose partitions are not abandoned yet; see giveUp
	arrived      chan struct{}               // closed and replaced when a slot gets an entry
	queues       map[string]*queue           // of takeovers, by volume
	lines        map[string]*line            // of moves, by target
	usable       map[string]*storage.Volume  // by name, as followVolumes last found them
	recoveries   int64                       // volumes.Pool.Recoveries, as followVolumes last saw it
	orphaned     map[uuid.UUID]struct{}      // topics that have left directories behind, see sweep
	moved        chan struct{}               // wakes tellArrivals, which calls Options.Arrived
	orphansFound chan struct{}               // wakes sweep
	leading      chan struct{}               // see LeadingChanged
}

// New returns a manager that serves nothing before Run.
func New(o Options) *Manager {
	if o.Parallel <= 0 {
		o.Parallel = defaultParallel
	}
	if o.Background <= 0 || o.Background > o.Parallel {
		o.Background = o.Parallel
	}
	if o.TakeoverTimeout <= 0 {
		o.TakeoverTimeout = defaultTakeoverTimeout
	}
	if o.Tracer == nil {
		o.Tracer = noop.Tracer{}
	}
	m := &Manager{
		options:      o,
		entries:      make(map[assignment.Key]*entry),
		topics:       make(map[uuid.UUID]*catalog.Topic),
		census:       newCensus(),
		followed:     &catalog.Snapshot{},
		revisit:      make(map[uuid.UUID]bool),
		departing:    make(map[uuid.UUID]chan struct{}),
		unbinding:    make(map[uuid.UUID]chan struct{}),
		arrived:      make(chan struct{}),
		queues:       make(map[string]*queue),
		lines:        make(map[string]*line),
		orphaned:     make(map[uuid.UUID]struct{}),
		moved:        make(chan struct{}, 1),
		orphansFound: make(chan struct{}, 1),
		leading:      make(chan struct{}, 1),
	}
	m.ctx, m.stop = context.WithCancel(context.Background())
	return m
}

// Run takes the slots over, and follows the catalog, the plan and the volumes until ctx ends. The
// partitions stay open until Shutdown or Close.
func (m *Manager) Run(ctx context.Context) error {
	var beside sync.WaitGroup
	defer beside.Wait()
	beside.Go(func() { m.tellArrivals(ctx) })
	beside.Go(func() { m.sweep(ctx) })
	changed, volumesChanged := make(chan struct{}, 1), make(chan struct{}, 1)
	defer m.options.Volumes.Watch(volumesChanged)()
	defer m.options.Catalog.Watch(changed)()
	if m.options.Plan != nil {
		defer m.options.Plan.Watch(changed)()
	}
	for {
		m.follow()
		select {
		case <-ctx.Done():
			return nil
		case <-changed:
		case <-volumesChanged:
			m.followVolumes()
		}
	}
}

// follow updates the entries to match the plan and the catalog.
func (m *Manager) follow() {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.closed {
		return
	}
	m.adoptSlotsLocked()
	// Read under mu: an older snapshot would bring back a topic that Abandon has dropped meanwhile.
	s := m.options.Catalog.Snapshot()
	var topics []*catalog.Topic
	for id := range m.takeDueLocked(s) {
		if topic, exists := s.ByID(id); exists {
			topics = append(topics, topic)
		} else if dropped := m.topics[id]; dropped != nil {
			m.dropLocked(dropped)
		}
	}
	slices.SortFunc(topics, func(a, b *catalog.Topic) int { return strings.Compare(a.Name, b.Name) })
	for _, topic := range topics {
		if m.topics[topic.ID] != topic || m.options.Plan != nil {
			m.adoptLocked(topic)
		}
	}
}

// takeDueLocked returns the topics that follow must look at: those that have changed in the catalog or
// in the plan since its last call, and those with unsettled entries.
func (m *Manager) takeDueLocked(s *catalog.Snapshot) map[uuid.UUID]bool {
	due := m.revisit
	m.revisit = map[uuid.UUID]bool{}
	for before, after := range s.Changes(m.followed) {
		if before != nil {
			due[before.ID] = true
		}
		if after != nil {
			due[after.ID] = true
		}
	}
	m.followed = s
	if m.options.Plan == nil {
		return due
	}
	changed, all := m.options.Plan.TakeChanges()
	for _, id := range changed {
		due[id] = true
	}
	if all {
		for _, topic := range s.Topics() {
			due[topic.ID] = true
		}
	}
	for _, e := range m.reviewLocked() {
		due[e.key.Topic] = true
	}
	return due
}

// adoptLocked records a topic, and steers each of its partitions. To steer is to make an entry
// follow the catalog and the plan: steerLocked creates the entry and queues its takeover, updates
// it, or drops it.
func (m *Manager) adoptLocked(topic *catalog.Topic) {
	m.topics[topic.ID] = topic
	for index := range topic.Partitions {
		k := assignment.Key{Topic: topic.ID, Partition: index}
		m.steerLocked(k, func() string { return labelOf(topic, index) }, m.placeOf(topic, index))
	}
}

// Partition returns an open partition without waiting. After its leadership has ended it can still
// be read below its watermark. A call for a partition that waits for its takeover moves it ahead
// of the other idle ones.
//
// Errors: *TakeoverError, ErrElsewhere, ErrUnavailable (wrapping the cause), ErrUnknownPartition,
// and storage.ErrClosed after Shutdown.
func (m *Manager) Partition(topic *catalog.Topic, index int32) (*storage.Partition, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	e, err := m.entryLocked(topic, index)
	if err != nil {
		return nil, err
	}
	return m.serveLocked(e)
}

// Await is Partition, but waits while the partition is being taken over. If that takeover fails, it
// returns the failure, and does not wait for a retry. For a partition of another broker it waits
// until that has a leader (Plan.AwaitLeader), and then returns ErrElsewhere.
func (m *Manager) Await(ctx context.Context, topic *catalog.Topic, index int32) (*storage.Partition, error) {
	for {
		m.mu.Lock()
		e, err := m.entryLocked(topic, index)
		var p *storage.Partition
		var changed chan struct{}
		if err == nil {
			changed = e.changed
			p, err = m.serveLocked(e)
		}
		m.mu.Unlock()
		if errors.Is(err, ErrElsewhere) {
			return nil, errors.Join(err, m.options.Plan.AwaitLeader(ctx, assignment.Key{Topic: topic.ID, Partition: index}))
		}
		if !errors.Is(err, ErrTakingOver) {
			return p, err
		}
		if err := wait(ctx, e, changed); err != nil {
			return nil, err
		}
	}
}

// wait returns when the entry has changed.
func wait(ctx context.Context, e *entry, changed <-chan struct{}) error {
	select {
	case <-changed:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("%s: %w: %w", e.label, ErrTakingOver, context.Cause(ctx))
	}
}

// entryLocked returns the entry of a partition. It creates the entry if the topic is so new that
// Run has not seen it yet.
func (m *Manager) entryLocked(topic *catalog.Topic, index int32) (*entry, error) {
	k := assignment.Key{Topic: topic.ID, Partition: index}
	if e := m.entries[k]; e != nil {
		return e, nil
	}
	current, known := m.options.Catalog.Snapshot().ByID(topic.ID)
	switch {
	case m.closed:
		return nil, fmt.Errorf("%s: %w", labelOf(topic, index), storage.ErrClosed)
	case !known || !current.HasPartition(index):
		return nil, fmt.Errorf("%s: %w", labelOf(topic, index), ErrUnknownPartition)
	}
	if m.topics[topic.ID] != current {
		// All its partitions need their entries now, because follow skips a topic that is adopted.
		m.adoptLocked(current)
		m.revisit[topic.ID] = true
	}
	e := m.steerLocked(k, func() string { return labelOf(topic, index) }, m.placeOf(current, index))
	if e == nil {
		return nil, fmt.Errorf("%s: %w", labelOf(topic, index), ErrElsewhere)
	}
	return e, nil
}

// serveLocked returns the partition that a request should use, or the reason why there is none. A
// partition whose leadership has ended is still returned, because it serves reads and reports the
// end itself. There are two exceptions. One on a refused volume is unavailable. One that a broker
// of a cluster is reopening counts as being taken over, so that requests can wait for it.
func (m *Manager) serveLocked(e *entry) (*storage.Partition, error) {
	m.noteReadLocked(e) // moves a queued takeover ahead of the idle ones
	switch {
	case m.options.Plan != nil && e.reopening():
		return nil, m.takeoverErrorLocked(e)
	case e.partition != nil && !errors.Is(e.failure, volumes.ErrRefused):
		return e.partition, nil
	case e.failure != nil:
		return nil, fmt.Errorf("%s: %w: %w", e.label, ErrUnavailable, e.failure)
	default:
		return nil, m.takeoverErrorLocked(e)
	}
}

// reopening reports whether this broker has closed the partition in order to take it over again, as
// at the end of a move to another volume, and no takeover has failed since.
func (e *entry) reopening() bool {
	return e.attempts == 0 && errors.Is(e.failure, storage.ErrClosed)
}

// takeoverErrorLocked returns the TakeoverError for a request that has met a takeover.
func (m *Manager) takeoverErrorLocked(e *entry) error {
	// The caller lets a request wait for a limited time from TakeoverError.Since. While this broker
	// is still asking the former leader for a handover, each request restarts that time. Clients
	// come here as soon as that leader stops serving, which is before it answers.
	if e.since.IsZero() || (e.taking != nil && e.taking.asking) {
		e.since = time.Now()
	}
	return &TakeoverError{Partition: e.label, Since: e.since, Throttled: m.queueLocked(e).throttle.limit > 0 && e.idle()}
}

// configureLocked gives an entry its new place, and its partition the settings of that place.
func configureLocked(e *entry, at place) {
	e.place = at
	if e.partition != nil {
		e.partition.SetConfig(at.config())
	}
}
