package metastore

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/google/uuid"
	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/topicconfig"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// DefaultMaxPartitions is the largest number of partitions of one topic, unless Options say
// otherwise.
const DefaultMaxPartitions = 10_000

// EpochFloor is the cluster's floor of leader epochs; *clusterdir.Dir implements it.
type EpochFloor interface {
	EpochFloor() (storage.Epoch, error)
	RaiseEpochFloor(storage.Epoch) error
}

// Options configure a store. Assignments, Catalog, Floor, Volumes and Resolve are required.
type Options struct {
	// Assignments stores the assignment, which it must publish into Catalog before a change returns.
	Assignments *assignment.Store
	Catalog     *catalog.Catalog
	Floor       EpochFloor
	// Volumes hold the topics' directories.
	Volumes Volumes
	// VolumeKnown reports whether a volume exists, though this broker may be configured without it.
	// nil if there are no others than Volumes.
	VolumeKnown func(name string) (bool, error)
	// Resolve computes a topic's effective configuration from its overrides (Kafka's dotted names).
	// An error means that they are invalid, and its text goes to the client.
	Resolve func(overrides map[string]string) (topicconfig.Effective, error)
	// Place chooses the leaders of a topic's new partitions, from the given one on. nil: the rows
	// stay zero.
	Place func(draft *assignment.Draft, topic *assignment.Topic, from int32)
	// Applied waits until every live broker has applied a version of the assignment, so that a
	// client sees an acknowledged change on every broker. nil: this is the only broker.
	Applied func(ctx context.Context, version assignment.Version) error
	// AllApplied returns nil if no registered broker, live or not, can work by an older version of the
	// assignment. It waits only briefly. nil: this is the only broker.
	AllApplied func(ctx context.Context, version assignment.Version) error
	// Abandon is called before the directories of a deleted topic are touched: it returns when this
	// process has closed the topic's files. nil if it never has any open.
	Abandon func(ctx context.Context, id uuid.UUID) error
	// Returns lets a returning topic replace an empty one. With nil, its name must be free.
	Returns Returns
	// Forget drops other state about a deleted topic. It is called once the topic's directories are
	// gone from all usable volumes, and retried until it succeeds, also by later controllers. It
	// may be nil.
	Forget func(ctx context.Context, topic string, id uuid.UUID) error
	// Purge deletes a topic's objects in remote storage, ClearedAge after its directories, when no
	// upload can arrive any more. The row stays until it has succeeded. nil if there are none.
	Purge func(ctx context.Context, topic string, id uuid.UUID) error
	// ClearedAge is how long the row of a deleted topic outlives its directories; 0 means an hour.
	ClearedAge time.Duration
	// PurgeDelay defers Purge for the topics that have objects.
	PurgeDelay PurgeDelay
	// Requests is the directory with the files of RequestDeletion. nil if there are none.
	Requests vfs.Dir
	// KeptSettings returns the overrides of before that a declaration does not remove by omitting them.
	// nil: there are none.
	KeptSettings func(before, after map[string]string) map[string]string
	// SoftDelete is how long a topic can be restored after DeleteTopics. nil means not at all.
	SoftDelete func() time.Duration
	// EnforceGuards enables the guards of topics. Without a declarer they could never be lifted.
	EnforceGuards bool
	// HasMirror reports whether the policy has a mirror. It must not block. nil if there are none.
	HasMirror func(name string) bool
	// MaxPartitions of one topic; 0 means DefaultMaxPartitions.
	MaxPartitions int32
	// CheckCapacity returns an error if the brokers cannot lead this total number of partitions.
	// nil if there is no limit.
	CheckCapacity func(partitions int) error
	// MaxConfigBytes limits the ConfigBytes of all topics together. nil if there is no limit.
	MaxConfigBytes func() int64
	// TopicLimit is broker.Options.TopicLimit. nil if there are no such limits.
	TopicLimit func(topic string) declare.TopicLimit
	// Usage is nil if there are no byte limits.
	Usage  Usage
	Logger zerolog.Logger
}

// Store changes topics. Run must be running while it is used.
type Store struct {
	options  Options
	problems problems
	wake     chan struct{} // capacity 1: Run has something to do

	interrupted interrupted
	builders    builders
	purges      purges
	totals      atomic.Pointer[totals] // the last result of totalsOf
	// retryAt is when a topic's failed chore is retried; only Run uses it.
	retryAt map[chore]attempt
	// troubles are the problems of chores that have failed; only Run uses it.
	troubles map[chore]Problem
	// files are the configurations that the topics' directories show; only Run uses it.
	files configFiles
	// countdowns are those of the soft-deleted topics; only Run replaces the map.
	countdowns atomic.Pointer[map[uuid.UUID]countdown]
	began      time.Time
	// fullSince is since when each volume with soft-deleted topics has been full; only Run uses it.
	fullSince map[string]time.Time
	// byteLimits are the last seen limits, by prefix; only Run uses it.
	byteLimits map[string]seenLimit
	// floored are the deleted topics whose epochs are below the floor.
	floored sync.Map
	// fenced are the deleted topics whose leaders have been fenced.
	fenced sync.Map
	// guessed are the unreadable volumes whose epochs are below the floor.
	guessed sync.Map
	// forgotten are deleted topics that Options.Forget has forgotten.
	forgotten sync.Map
	// left are the volumes that deleted topics could not be removed from, as a []string by topic.
	left sync.Map
}

// New returns a store over an open assignment.Store.
func New(o Options) *Store {
	if o.MaxPartitions <= 0 {
		o.MaxPartitions = DefaultMaxPartitions
	}
	return &Store{
		options: o, wake: make(chan struct{}, 1), interrupted: interrupted{wake: make(chan struct{}, 1)},
		retryAt: map[chore]attempt{}, troubles: map[chore]Problem{}, files: newConfigFiles(),
		fullSince: map[string]time.Time{}, began: time.Now(), purges: purges{wake: make(chan struct{}, 1)},
	}
}

// Outcome is the result for one topic of a request: the topic as the catalog shows it, or why it
// was refused.
type Outcome struct {
	Topic *catalog.Topic
	Err   error
}

// outcomes are those of n topics that share one error.
func outcomes(n int, err error) []Outcome {
	all := make([]Outcome, n)
	for i := range all {
		all[i].Err = err
	}
	return all
}

// awaitApplied waits until all brokers have applied the change, or ctx ends. The change stays in
// effect either way.
func (s *Store) awaitApplied(ctx context.Context) {
	if s.options.Applied != nil {
		_ = s.options.Applied(ctx, s.options.Assignments.Current().Version)
	}
}

// leaderTimeout is how long an answer waits for the leaders of new partitions.
const leaderTimeout = 3 * time.Second

// awaitLeaders waits until each partition of the topics has a leader. In Apache Kafka a new
// partition has one at once, and some clients fail a record without a retry if it has none.
func (s *Store) awaitLeaders(ctx context.Context, ids []uuid.UUID) {
	if s.options.Applied == nil {
		return // a single broker holds requests until the partition is served
	}
	ctx, cancel := context.WithTimeout(ctx, leaderTimeout)
	defer cancel()
	changed := make(chan struct{}, 1)
	defer s.options.Assignments.Watch(changed)()
	for !led(s.options.Assignments.Current(), ids) {
		select {
		case <-changed:
		case <-ctx.Done():
			return
		}
	}
}

// led reports whether all partitions of the topics have a leader. It ignores deleted topics.
func led(a *assignment.Assignment, ids []uuid.UUID) bool {
	for _, id := range ids {
		row, found := a.Topic(id)
		if found && row.State == assignment.Live && slices.ContainsFunc(row.Partitions, func(p assignment.Partition) bool {
			return p.Leader == assignment.NoBroker
		}) {
			return false
		}
	}
	return true
}

// shown finds what the catalog shows of topics that were changed.
func (s *Store) shown(ctx context.Context, all []Outcome, ids []uuid.UUID) []Outcome {
	s.awaitApplied(ctx)
	snapshot := s.options.Catalog.Snapshot()
	for i := range all {
		if all[i].Err != nil {
			continue
		}
		topic, known := snapshot.ByID(ids[i])
		if !known {
			all[i].Err = ErrUnknownTopic // deleted since
			continue
		}
		all[i].Topic = topic
	}
	return all
}

// preview is what a topic would be, for validate-only requests.
func (s *Store) preview(name string, partitions int32, config map[string]string) *catalog.Topic {
	effective, _ := s.options.Resolve(config)
	return &catalog.Topic{Name: name, Partitions: partitions, Overrides: config, Effective: effective, Internal: catalog.IsReadOnly(name)}
}

// notify tells Run that there is something to do.
func (s *Store) notify() {
	select {
	case s.wake <- struct{}{}:
	default:
	}
}
