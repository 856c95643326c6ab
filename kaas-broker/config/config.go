package config

import "time"

// Mode says where a broker keeps its data.
type Mode string

const (
	// ModeDev keeps everything in memory: nothing survives the process.
	ModeDev Mode = "dev"
	// ModeSingle keeps everything in a data directory of this one broker.
	ModeSingle Mode = "single"
	// ModeCluster shares the data directory with other brokers.
	ModeCluster Mode = "cluster"
)

// MemorySegmentBytes is the most that a segment takes in dev mode, whatever is set: memory is given
// back segment by segment.
const MemorySegmentBytes = 16 << 20

// Config is the checked configuration of one process. Treat it as read-only: goroutines share it.
type Config struct {
	Mode Mode
	// DataDir holds the topics; empty in dev mode.
	DataDir string
	// DataVolume is DataDir as a volume. Its name is "default".
	DataVolume Volume
	// Volumes are further places for topics, in the order in which they were given.
	Volumes []Volume
	// ClusterDir holds what is not a topic's data; empty in dev mode, by default __cluster inside
	// DataDir.
	ClusterDir string
	// ClusterID is the id that a new cluster gets and an existing one must have; empty: any.
	ClusterID string
	// AdvertisedClusterID is what Kafka clients see in place of the stored id, unless it is empty.
	AdvertisedClusterID string
	// BrokerID is what clients know this broker by; 0 or more.
	BrokerID int32
	// Peers is where the other brokers of a cluster reach this one.
	Peers   Peers
	Balance Balance
	// Rack is reported to clients in Metadata; empty when there is none.
	Rack string
	// Listeners has at least one element; names and non-zero ports are unique.
	Listeners []Listener
	Health    Health
	Log       Log
	Network   Network
	Topics    Topics
	Fetch     Fetch
	Groups    Groups
	// Transactions is about transactional producers.
	Transactions Transactions
	// Authorization is about who may do what.
	Authorization Authorization
	Storage       Storage
	RemoteStorage RemoteStorage
	Shutdown      Shutdown
	// RemoveProtections names what the cluster gives up on purpose: tls, authentication or acls.
	RemoveProtections []string
	// SameRackReplicas shows clients only brokers of the leader's rack as a partition's replicas.
	SameRackReplicas bool
	// MirrorNetworks are the addresses that mirrors may connect to.
	MirrorNetworks Networks
	// Values are all of Kafka's broker keys, for DescribeConfigs and as the defaults of topic
	// configurations.
	Values Values
	// Warnings are for the log at start, in the order of the sources.
	Warnings []Warning
}

// Listener returns the listener of that name, compared without regard to case.
func (c *Config) Listener(name string) (Listener, bool) {
	return findListener(c.Listeners, name)
}

// Peers is the listener for other brokers; empty outside of a cluster.
type Peers struct {
	Host string // that others connect to
	Port int
	// MayMove is true when the port was not configured: a free one may be taken instead of a busy
	// one.
	MayMove bool
}

// Health is the HTTP listener of /healthz and /readyz.
type Health struct {
	// Address is host:port; empty turns the listener off.
	Address string
	// MayMove is true when the address was not configured: a free port may be taken instead of a
	// busy one.
	MayMove bool
	// Profiles serves Go's profiles there too.
	Profiles bool
	// StatusPage serves the status page there, and this broker's part of it to other brokers.
	StatusPage bool
	// LocalDetails serves the status page, the profiles and the bodies of the probes only over loopback.
	LocalDetails bool
	// LocalMetrics serves /metrics only over loopback.
	LocalMetrics bool
}

// Log says what is logged and how.
type Log struct {
	// Level is trace, debug, info, warn or error.
	Level string
	// Format is text, json, or auto (text on a terminal, JSON otherwise).
	Format string
}

// Network limits what connections may take. The math.MaxInt32 of Kafka's defaults means no limit.
type Network struct {
	MaxConnections            int
	MaxConnectionsPerIP       int
	MaxConnectionsPerIPByHost map[string]int
	// MaxConnectionCreationRate is connections per second.
	MaxConnectionCreationRate int
	// MaxIdle closes a connection without requests; negative never does.
	MaxIdle time.Duration
	// MaxRequestBytes is the largest frame; larger ones close the connection.
	MaxRequestBytes int
	// MaxAuthenticationBytes is the same for clients that have not authenticated yet.
	MaxAuthenticationBytes int
	// FailedAuthenticationDelay is how long a failed authentication waits for its answer.
	FailedAuthenticationDelay time.Duration
	// SendBufferBytes is each connection's send buffer in the kernel; below 1 means the system's.
	SendBufferBytes int
	// MaxQueuedBytes bounds the Produce requests in memory over all connections; negative means the
	// server's own bound.
	MaxQueuedBytes int64
}

// Topics is about creating and deleting topics.
type Topics struct {
	// AutoCreate lets Metadata requests create the topics they name.
	AutoCreate bool
	// DeleteEnabled lets DeleteTopics delete.
	DeleteEnabled bool
	// Partitions is the count for topics that do not name one; 1 or more.
	Partitions int32
	// SoftDelete is how long a topic can be restored after DeleteTopics; 0 makes the deletion final.
	SoftDelete time.Duration
}

// Fetch is about consumers.
type Fetch struct {
	// MaxBytes bounds the records of one response, above what a request asks for.
	MaxBytes int
	// SessionSlots is how many incremental fetch sessions (KIP-227) are kept; 0 turns them off.
	SessionSlots int
	// NoFailoverNotices leaves consumers to detect the failure of another broker themselves.
	NoFailoverNotices bool
}

// Groups is about consumer groups and their offsets.
type Groups struct {
	// MinSessionTimeout and MaxSessionTimeout bound what members may ask for.
	MinSessionTimeout, MaxSessionTimeout time.Duration
	// InitialRebalanceDelay is the time for more members to come when the first has joined.
	InitialRebalanceDelay time.Duration
	// MaxSize is how many members a group may have.
	MaxSize int
	// OffsetRetention is how long unused offsets are retained.
	OffsetRetention time.Duration
	// OffsetCheckInterval is the time between two looks for such offsets.
	OffsetCheckInterval time.Duration
	// OffsetCommitTimeout is how long a commit or a heartbeat waits for the volume; 0 or less: no limit.
	OffsetCommitTimeout time.Duration
	// OffsetsTopic keeps a copy of the committed offsets in the topic __consumer_offsets.
	OffsetsTopic bool
	// MaxOffsetMetadata is how many letters of metadata an offset may have; 0 or less: none.
	MaxOffsetMetadata int
	// Consumer is about groups that use the consumer group protocol (KIP-848). Of the fields above,
	// only those about offsets apply to its members.
	Consumer ConsumerGroups
	// Share is about share groups (KIP-932), to which none of the fields above apply.
	Share ShareGroups
	// Streams is about streams groups, as the broker was started.
	Streams StreamsGroups
}

// Transactions is about transactional producers and their ids.
type Transactions struct {
	// MaxTimeout is the longest timeout of a transaction that a producer may ask for.
	MaxTimeout time.Duration
	// CheckInterval is the time between two looks for transactions that have timed out.
	CheckInterval time.Duration
	// IDExpiration is how long an id without a transaction is kept.
	IDExpiration time.Duration
	// IDCheckInterval is the time between two looks for such ids.
	IDCheckInterval time.Duration
	// ProducerExpiration is how long the state of an idle producer is kept.
	ProducerExpiration time.Duration
	// Verify makes partitions ask the coordinator before they take the first records of a
	// transaction.
	Verify bool
}

// Storage is about the log engine as a whole; per-topic settings come from Values.
type Storage struct {
	// RetentionInterval is the time between retention sweeps; 0 turns them off.
	RetentionInterval time.Duration
	// CompactionInterval is the time between two looks for what is to be compacted; negative turns
	// compaction off.
	CompactionInterval time.Duration
	// CompactionMemory is how many bytes one compaction may take for the keys.
	CompactionMemory int
	// CompactionMemorySet is false for the default, which a broker with much memory raises.
	CompactionMemorySet bool
	// CompactionBytesPerSecond limits the reads and writes of compaction; 0 means no limit.
	CompactionBytesPerSecond int64
	// CommitQueue bounds the time that a file server needs for the large commits in flight; 0 means
	// no bound.
	CommitQueue time.Duration
	// FsyncDeadline ends the epoch of a partition whose file operation takes longer; 0 waits for
	// ever.
	FsyncDeadline time.Duration
	// LeftoverRetention is how long temporary files and the remains of deleted topics are kept.
	LeftoverRetention time.Duration
	// ReserveBytes is the size of the file given up when a volume is full; 0 keeps none.
	ReserveBytes int64
	// MinFreeBytes is what producers leave free on each volume that topics lie on, MinFreePercent
	// the same as a share of its size.
	MinFreeBytes   int64
	MinFreePercent int
	// FilesPerPartition is how many open files are planned for each partition; 0 is the default.
	FilesPerPartition int
	// ClaimCheck names the claim check of all volumes; empty or "auto" chooses one for each.
	ClaimCheck string
	// Links says whether quotas count hard links: "charged" or "free". Empty or "auto" measures it.
	Links string
	// AllowUnsafe uses volumes on which acknowledged records can be lost.
	AllowUnsafe bool
	// GroupAccess gives the files' group access to them. A program that embeds the broker must also
	// clear the group's bits of its umask.
	GroupAccess bool
	// MoveBytesPerSecond bounds the copying of each partition that moves to another volume; 0 sets
	// no bound.
	MoveBytesPerSecond int64
	// DisableJournal makes this broker commit each partition on its own.
	DisableJournal bool
	// JournalBufferBytes bounds the write buffers of journaled records; 0 means no buffers.
	JournalBufferBytes int64
	// CommitInterval is the least time between two commits of small appends.
	CommitInterval time.Duration
	// TailCacheBytes bounds the cache for consumers at the end of a partition; 0 means no cache.
	TailCacheBytes int64
	// MemoryBytes is the budget of dev mode; 0 lets the broker choose by the machine's memory.
	MemoryBytes int64
}

// Warning is something that starts all the same but that its author should know.
type Warning struct {
	// Origin is where the setting was found.
	Origin Origin
	// Key is the property, or the variable when it stands for none.
	Key string
	// Message is one sentence without the key and origin.
	Message string
}

// String returns the warning as one line.
func (w Warning) String() string { return w.Origin.String() + ": " + w.Key + " " + w.Message }
