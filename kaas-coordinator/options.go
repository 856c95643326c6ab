package coordinator

import (
	"cmp"
	"context"
	"time"

	"github.com/google/uuid"
	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
	"github.com/kaas-rs/kaas/kaas-coordinator/group"
	"github.com/kaas-rs/kaas/kaas-coordinator/share"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
	"github.com/kaas-rs/kaas/kaas-coordinator/streams"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/clock"
)

// Source gives the partitions of the slots. The implementation takes them over, with slot.Config,
// and owns them: the coordinator neither closes them nor hands them over.
type Source interface {
	// Acquire waits until this process leads the slot and returns its partition, which is not Done.
	// It is called again when that has ended.
	Acquire(ctx context.Context, slot int) (*storage.Partition, error)
}

// Topics knows the topics of the cluster.
type Topics interface {
	// TopicID returns the id of the topic of this name; false when there is none.
	TopicID(name string) (uuid.UUID, bool)
}

// Options configure a Coordinator. Source is required.
type Options struct {
	Source Source
	Slots  int    // of the cluster, see slot.EnsureSlots; 0 means slot.DefaultCount
	Topics Topics // distinguishes incarnations of a topic when offsets are read; may be nil
	// TopicGone asks whether a topic that Topics does not show is deleted for good: this process
	// may only be behind. An error means that the answer is unknown. nil: every such topic counts
	// as deleted.
	TopicGone func(ctx context.Context, id uuid.UUID) (bool, error)
	// SoftDeleted returns the ids of the deleted topics that can still return. Their offsets do not
	// expire. nil: there are none.
	SoftDeleted func() map[uuid.UUID]bool
	// ClusterRetention returns a retention of offsets that replaces Offsets.Retention while it is longer,
	// such as that of another process which may lead the slots. It may be nil.
	ClusterRetention func() time.Duration
	Groups           group.Config
	Consumers        consumer.Config // for groups of the consumer protocol, see Features
	Shares           share.Config    // for share groups, which get their topics from Consumers.Topics
	Streams          streams.Config  // for streams groups, likewise
	Offsets          OffsetConfig
	Echo             OffsetEcho // gets the changes of committed offsets; may be nil
	Logger           zerolog.Logger
	DecodeCounters   *batch.DecodeCounters
	Clock            *clock.Clock // measures the age of offsets, ids and markers; nil: a new clock
	// Stamp returns the timestamp that is stored with them. A late one keeps them longer, and an
	// early one makes the slot's next leader expire them sooner. nil: Clock.Wall.
	Stamp func() time.Time

	// Features returns the optional protocols that may be used now. It is called under a slot's
	// lock and must not block. nil: none.
	Features func() Features
	// Outage returns for how long no process has answered the groups of a slot that another one led
	// at an epoch, or 0 if that is unknown; see Coordinator.Unanswered. The slot is not served before
	// it returns. nil: members get a whole session after each move.
	Outage func(ctx context.Context, slot int, epoch int32) time.Duration
	// Memory returns the limits of the stored state; Groups.Room has that of members. It is called
	// under a slot's lock and must not block. nil: no limits.
	Memory func() MemoryLimits
	// SlotChanged is called after the results of Coordinator.Status or Coordinator.ServedSlots may have
	// changed. It may be called under a slot's lock and must not block. It may be nil.
	SlotChanged func()

	Transactions TransactionOptions
	ProducerIDs  ProducerIDs // nil: transactional producers cannot register
	Delivery     Delivery    // nil: transactions with partitions stay prepared
	Peers        Peers       // for slots that are led elsewhere; nil: all are led here, or leaderless
}

// ProducerIDs gives out producer ids.
type ProducerIDs interface {
	// Next returns an id that was never given out before.
	Next(ctx context.Context) (int64, error)
}

// TransactionOptions hold the broker's settings for transactions.
type TransactionOptions struct {
	MaxTimeout time.Duration // that a producer may ask for [transaction.max.timeout.ms]; 0 means 15 min
	// ReapInterval is the time between looks for transactions that timed out
	// [transaction.abort.timed.out.transaction.cleanup.interval.ms]; 0 means 10 s, negative never.
	ReapInterval time.Duration
	// IDExpiry is how long an id without a transaction is kept [transactional.id.expiration.ms]; 0
	// means 7 days.
	IDExpiry time.Duration
	// IDReapInterval is the time between looks for such ids
	// [transaction.remove.expired.transaction.cleanup.interval.ms]; 0 means 1 h, negative never.
	IDReapInterval time.Duration
	ProducerExpiry time.Duration // how long the last marker of a producer is kept [producer.id.expiration.ms]; 0 means 1 day
	// SkipVerification stages offsets without asking whether they are part of a transaction
	// [transaction.partition.verification.enable = false].
	SkipVerification bool
}

func (o TransactionOptions) withDefaults() TransactionOptions {
	o.MaxTimeout = cmp.Or(o.MaxTimeout, 15*time.Minute)
	o.ReapInterval = cmp.Or(o.ReapInterval, 10*time.Second)
	o.IDExpiry = cmp.Or(o.IDExpiry, 7*24*time.Hour)
	o.IDReapInterval = cmp.Or(o.IDReapInterval, time.Hour)
	o.ProducerExpiry = cmp.Or(o.ProducerExpiry, 24*time.Hour)
	return o
}

// OffsetConfig holds the broker's settings for offsets.
type OffsetConfig struct {
	Retention     time.Duration // of unused offsets [offsets.retention.minutes]; 0 means 7 days
	CheckInterval time.Duration // between looks for expired offsets [offsets.retention.check.interval.ms]; 0 means 10 min, negative never
	MaxMetadata   int           // letters (UTF-16) of metadata of an offset [offset.metadata.max.bytes]; 0 means 4096, negative none
	// CommitTimeout is how long a commit or a heartbeat waits for the volume before it fails with
	// group.ErrNotAvailable [offsets.commit.timeout.ms]; 0 or less means no limit.
	CommitTimeout time.Duration
}

func (o Options) withDefaults() Options {
	o.Slots = cmp.Or(o.Slots, slot.DefaultCount)
	if o.Groups == (group.Config{}) {
		o.Groups = group.DefaultConfig()
	}
	if o.Memory == nil {
		o.Memory = unlimitedMemory
	}
	if o.Offsets.Retention == 0 {
		o.Offsets.Retention = 7 * 24 * time.Hour
	}
	if o.Offsets.CheckInterval == 0 {
		o.Offsets.CheckInterval = 10 * time.Minute
	}
	o.Offsets.MaxMetadata = max(cmp.Or(o.Offsets.MaxMetadata, 4096), 0)
	o.Transactions = o.Transactions.withDefaults()
	if o.Features == nil {
		o.Features = func() Features { return Features{} }
	}
	if o.Clock == nil {
		o.Clock = clock.New(time.Now)
	}
	if o.Stamp == nil {
		o.Stamp = o.Clock.Wall
	}
	return o
}
