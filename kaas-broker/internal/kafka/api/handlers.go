package api

import (
	"context"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/google/uuid"
	"github.com/rs/zerolog"
	"go.opentelemetry.io/otel/metric"
	"go.opentelemetry.io/otel/metric/noop"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/decompression"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/limits"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/loglevel"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/traffic"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/wakeup"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/audit"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/fetchsession"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/producerstats"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/sharesession"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/streamsapps"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/sharepartition"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/metastore"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/usage"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
	"github.com/kaas-rs/kaas/kaas-protocol"
	"github.com/kaas-rs/kaas/kaas-storage"
)

// Partitions are the partitions that this broker leads.
type Partitions interface {
	// Partition never blocks. After the leadership has ended the partition may still be returned,
	// so that reads go on; its own methods say so. Errors: ownership.ErrTakingOver,
	// ownership.ErrUnavailable, ownership.ErrUnknownPartition.
	Partition(t *catalog.Topic, index int32) (*storage.Partition, error)
	// Await is Partition, but waits while the partition is being taken over, until the first
	// failure or the end of ctx.
	Await(ctx context.Context, t *catalog.Topic, index int32) (*storage.Partition, error)
}

// Topics creates and changes the topics of one request together, with one outcome for each. The
// changes are in the catalog when a call returns. See metastore.Store for the errors.
type Topics interface {
	CreateTopics(ctx context.Context, topics []metastore.NewTopic, validateOnly bool) []metastore.Outcome
	CreatePartitions(ctx context.Context, growths []metastore.Growth, validateOnly bool) []metastore.Outcome
	AlterConfigs(ctx context.Context, alterations []metastore.Alteration, validateOnly bool) []metastore.Outcome
	DeleteTopics(ctx context.Context, ids []uuid.UUID) []error
	CheckDeletion(ctx context.Context, id uuid.UUID) error
	SetReplicas(ctx context.Context, lists []metastore.ReplicaList) error
	RestoreTopic(ctx context.Context, name string, id uuid.UUID, validateOnly bool) metastore.Outcome
	// SoftDeleted never blocks. known is false unless this broker is the active controller.
	SoftDeleted() (topics []adminapi.DeletedTopic, known bool)
	// Placements never blocks, and is known where SoftDeleted is.
	Placements() (all []adminapi.Placement, known bool)
	// Made and Deleted find what an earlier attempt of the same request has done, see
	// metastore.WithRequest.
	Made(ctx context.Context, name string) (*catalog.Topic, bool)
	Deleted(ctx context.Context, name string, id uuid.UUID) (uuid.UUID, bool)
}

// Policies reads and changes the dynamic settings of users and brokers.
type Policies interface {
	// Current is the newest policy that this broker knows. It never blocks, and is never nil.
	Current() *policy.Policy
	// Change runs edit on a copy and returns when the result is durable. An error of edit is
	// returned as it is and changes nothing; edit must not keep the copy, and may run again. Only
	// the active controller can do it: the APIs that call Change are forwarded to it.
	// active.ErrUnconfirmed: the result is durable, but some broker may not have applied it yet.
	Change(ctx context.Context, edit func(next *policy.Policy) error) (*policy.Policy, error)
}

// noPolicies is an empty policy that cannot be changed.
type noPolicies struct{}

func (noPolicies) Current() *policy.Policy { return new(policy.Policy) }

func (noPolicies) Change(context.Context, func(*policy.Policy) error) (*policy.Policy, error) {
	return nil, metastore.ErrNoController
}

// FetchQuota says how much clients may fetch, before anything is read for them.
type FetchQuota interface {
	// Allowance is how many bytes of records a response may have, except that its first batch is
	// never cut. A throttled client gets none.
	Allowance(r *protocol.Request) (bytes int, wait time.Duration)
}

// Deps are what the handlers work on. Those up to Config are required.
type Deps struct {
	Catalog      *catalog.Catalog
	Cluster      Cluster
	Partitions   Partitions
	Topics       Topics
	Groups       Groups
	Transactions Transactions
	ProducerIDs  ProducerIDs
	Broker       Identity
	Config       *config.Config
	// Coverage tells what the lists of groups and transactions leave out; nil: nothing.
	Coverage Coverage
	// Changes wakes held requests. It must be notified after each new assignment, when a silent broker
	// answers again, and when the state of a coordinator partition changes here. Without it, a held
	// request waits until its limit.
	Changes *wakeup.Signal
	// AwaitUnfenced waits briefly while a starting broker would not list itself. It may be nil.
	AwaitUnfenced func(context.Context)
	// RefreshCatalog waits until Catalog has all changes of the active controller. It may be nil.
	RefreshCatalog func(context.Context) error
	// Volumes is required by the APIs for log directories.
	Volumes Volumes
	// Moves are the running copies to other volumes; nil: there are none.
	Moves Moves
	// Targets is required by AlterReplicaLogDirs.
	Targets Targets
	// ActiveController is required by the APIs that ask the active controller about brokers and leaders.
	ActiveController ActiveController
	// LogBounds gives the lag of share groups; nil: it is unknown.
	LogBounds LogBounds
	// SharePartitions and ShareSessions are required by ShareFetch and ShareAcknowledge.
	SharePartitions *sharepartition.Manager
	ShareSessions   *sharesession.Cache
	// StreamsApps is required by StreamsGroupHeartbeat.
	StreamsApps *streamsapps.Tracker
	// FormatEpoch counts the changes of the cluster's format level.
	FormatEpoch int64
	// Authorizer authorizes requests; nil allows everything.
	Authorizer auth.Authorizer
	// Audit receives changes and denials; nil writes them to Logger.
	Audit *audit.Log
	// Policies has the dynamic settings of users and brokers; nil: there are none, and changes
	// fail.
	Policies Policies
	// FetchQuota says how much clients may fetch; nil: no limit.
	FetchQuota FetchQuota
	// Limits refuses the records of teams that have reached their byte limit; nil: no limits.
	Limits *usage.Limits
	// Memory limits fetch sessions; nil: as for a memory of unknown size.
	Memory *limits.MemoryBudget
	// Decompression is shared with the log engine; nil: the handlers have Memory's part alone.
	Decompression *decompression.Memory
	// Levels are those of this process's loggers; nil: no logger follows them.
	Levels *loglevel.Levels
	// DecodeCounters counts where records are decoded; nil counts nothing.
	DecodeCounters *batch.DecodeCounters
	Logger         zerolog.Logger
	// Verifications counts partitions that the coordinator of a transaction was asked about, by
	// result; nil counts nothing.
	Verifications metric.Int64Counter
	// Reasons counts members that ask to join or leave a group, by request and by what kind of
	// reason they give; nil counts nothing.
	Reasons metric.Int64Counter
	// Traffic counts records by topic; nil discards the counts.
	Traffic *traffic.Topics
	// Leaderless is called with a topic that a client has asked about by name or id, and of which a
	// partition has no leader. It must not block. May be nil.
	Leaderless func(*catalog.Topic)
	// MarkBusy is called with a partition for whose takeover a producer waits. It must not block.
	// May be nil.
	MarkBusy func(*catalog.Topic, int32)
	// Failures are those of the other brokers; nil: there are no others.
	Failures Failures
	// Holds measures how long leader changes hold requests, in seconds; nil measures nothing.
	Holds metric.Float64Histogram
	// Now is the wall clock for record timestamps; nil is time.Now.
	Now func() time.Time
	// ExpiryClock is the clock by which producers expire; nil is time.Now.
	ExpiryClock func() time.Time
}

// Handlers answer requests. New makes them, Table lists them.
type Handlers struct {
	Deps

	workDir  string // that relative paths of volumes begin at
	sessions *fetchsession.Cache
	timers   timers
	surveys  surveys
	latest   atomic.Pointer[policyValues]

	policyIndex policyIndex

	failovers failoverNotices
	meters    meters
	producers producerstats.Table

	offsetsTopicHint sync.Once
	streamsEnabled   bool // by the settings
}

// New returns the handlers.
func New(d Deps) *Handlers {
	if d.Authorizer == nil {
		d.Authorizer = allowAll{}
	}
	if d.Audit == nil {
		d.Audit = audit.New(d.Logger)
	}
	if d.Policies == nil {
		d.Policies = noPolicies{}
	}
	if d.Levels == nil {
		d.Levels = loglevel.New(d.Logger.GetLevel())
	}
	if d.Verifications == nil {
		d.Verifications = noop.Int64Counter{}
	}
	if d.Reasons == nil {
		d.Reasons = noop.Int64Counter{}
	}
	if d.Holds == nil {
		d.Holds = noop.Float64Histogram{}
	}
	if d.Traffic == nil {
		d.Traffic = traffic.New()
	}
	if d.ExpiryClock == nil {
		d.ExpiryClock = time.Now
	}
	if d.Now == nil {
		d.Now = time.Now
	}
	if d.Memory == nil {
		d.Memory = limits.NewMemoryBudget(0)
	}
	if d.Decompression == nil {
		d.Decompression = decompression.New(d.Memory)
	}
	sessions := fetchsession.New(d.Config.Fetch.SessionSlots, func() int64 { return d.Memory.Limit(limits.FetchSessions) })
	d.Memory.Track(limits.FetchSessions, sessions.Bytes)
	workDir, _ := os.Getwd() // without one, a relative path is reported as it is
	return &Handlers{
		Deps:     d,
		workDir:  workDir,
		sessions: sessions,

		streamsEnabled: d.Config.Values.StreamsGroups().Enabled,
	}
}
