package topicconfig

import (
	"slices"
	"strings"
	"sync"

	"github.com/kaas-rs/kaas/kaas-broker/config/configdef"
)

// Key is one topic key.
type Key struct {
	configdef.Definition
	// Broker is the broker key that sets the default for all topics, empty when there is none.
	Broker string
}

// key is a row of the table; check may be nil.
func key(name string, t configdef.Type, fallback, broker string, check configdef.Check, doc string) Key {
	return Key{
		Definition: configdef.Definition{Name: name, Type: t, Default: fallback, Check: check, Doc: doc},
		Broker:     broker,
	}
}

// Keys that Kafka does not have: which volumes the partitions of a topic are spread over. At most one
// of them may be set.
const (
	Volumes        = "kaas.volumes"
	VolumeSelector = "kaas.volume.selector"
)

const (
	forever         = "9223372036854775807"
	minSegmentBytes = 14
)

var keys = []Key{
	key("cleanup.policy", configdef.TypeList, "delete", "log.cleanup.policy", configdef.EachOf("compact", "delete"),
		"Retention policy: delete removes old segments by age and size, compact keeps the last record of each key. Both can be combined."),
	key("compression.type", configdef.TypeString, "producer", "compression.type",
		configdef.OneOf("uncompressed", "zstd", "lz4", "snappy", "gzip", "producer"),
		"Codec in which records are stored. The value producer keeps the producer's codec."),
	key("delete.retention.ms", configdef.TypeLong, "86400000", "log.cleaner.delete.retention.ms", configdef.AtLeast(0),
		"How long a tombstone stays readable in a compacted topic."),
	key("file.delete.delay.ms", configdef.TypeLong, "60000", "log.segment.delete.delay.ms", configdef.AtLeast(0),
		"No effect: kaas deletes an expired file when its last reader is done."),
	key("flush.messages", configdef.TypeLong, "1", "log.flush.interval.messages", configdef.AtLeast(1),
		"Number of records that may wait for an fsync. With 1, the default in kaas, a record is acknowledged only after the fsync. With more, acknowledged records can be lost."),
	key("flush.ms", configdef.TypeLong, forever, "log.flush.interval.ms", configdef.AtLeast(0),
		"Longest time that written records wait for an fsync if flush.messages is above 1. kaas waits one second at most."),
	key("follower.replication.throttled.replicas", configdef.TypeList, "", "", throttledReplicas,
		"No effect: kaas does not replicate."),
	key("index.interval.bytes", configdef.TypeInt, "4096", "log.index.interval.bytes", configdef.AtLeast(0),
		"Bytes of log between two entries of the offset index."),
	key(CleanupPaused, configdef.TypeBoolean, "false", "", nil,
		"Turns retention and compaction off. kaas repair-volumes sets it where the other settings may be outdated; delete it to confirm them."),
	likeBrokers("kaas.record.validation", "No effect: kaas checks the records of every batch."),
	key(VolumeSelector, configdef.TypeList, "", "", selector,
		"Labels, each as label=value, that a volume must have to get new partitions of the topic. It excludes kaas.volumes."),
	key(Volumes, configdef.TypeList, "", "", names,
		"Volumes that get new partitions of the topic. Empty means all but the reserved ones. Existing partitions do not move."),
	key("leader.replication.throttled.replicas", configdef.TypeList, "", "", throttledReplicas,
		"No effect: kaas does not replicate."),
	key(LocalRetentionBytes, configdef.TypeLong, "-2", "log.local.retention.bytes", configdef.AtLeast(-2),
		"Size of a tiered partition on the volume above which its oldest uploaded segments are deleted there. -2 means retention.bytes."),
	key(LocalRetentionMs, configdef.TypeLong, "-2", "log.local.retention.ms", configdef.AtLeast(-2),
		"How long the uploaded records of a tiered topic also stay on the volume. -2 means retention.ms."),
	key("max.compaction.lag.ms", configdef.TypeLong, forever, "log.cleaner.max.compaction.lag.ms", configdef.AtLeast(1),
		"Maximum age of a record before its partition is due for compaction."),
	key("max.message.bytes", configdef.TypeInt, "1048588", "message.max.bytes", configdef.AtLeast(0),
		"Largest record batch that a producer may send, after compression."),
	key("message.downconversion.enable", configdef.TypeBoolean, "true", "log.message.downconversion.enable", nil,
		"Whether records are converted for consumers that know only old record formats. If not, these consumers get an error."),
	key("message.format.version", configdef.TypeString, "3.0-IV1", "log.message.format.version", formatVersion,
		"No effect: kaas always stores record format 2."),
	key("message.timestamp.after.max.ms", configdef.TypeLong, "3600000", "log.message.timestamp.after.max.ms", configdef.AtLeast(0),
		"How far a record's timestamp may be ahead of the broker's clock before the record is refused."),
	key("message.timestamp.before.max.ms", configdef.TypeLong, forever, "log.message.timestamp.before.max.ms", configdef.AtLeast(0),
		"How far a record's timestamp may be behind the broker's clock before the record is refused."),
	key("message.timestamp.difference.max.ms", configdef.TypeLong, forever, "log.message.timestamp.difference.max.ms", configdef.AtLeast(0),
		"Older form of the before and after limits on timestamps. It replaces whichever of them is at its default."),
	key("message.timestamp.type", configdef.TypeString, "CreateTime", "log.message.timestamp.type",
		configdef.OneOf("CreateTime", "LogAppendTime"),
		"Source of record timestamps: the producer (CreateTime) or the broker (LogAppendTime)."),
	key("min.cleanable.dirty.ratio", configdef.TypeDouble, "0.5", "log.cleaner.min.cleanable.ratio", configdef.Ratio,
		"Share of a log that must be uncompacted before it is compacted again. A lower value saves space and costs I/O."),
	key("min.compaction.lag.ms", configdef.TypeLong, "0", "log.cleaner.min.compaction.lag.ms", configdef.AtLeast(0),
		"Minimum age of a record before compaction may remove it."),
	key("min.insync.replicas", configdef.TypeInt, "1", "min.insync.replicas", configdef.AtLeast(1),
		"No effect on durability, and never a reason to refuse a write: kaas stores one copy, on the shared volume. Metadata lists at least this many brokers as replicas, if the cluster has them."),
	key("preallocate", configdef.TypeBoolean, "false", "log.preallocate", nil,
		"No effect: kaas does not preallocate segments."),
	key(RemoteStorageEnable, configdef.TypeBoolean, "false", "", nil,
		"Copies records to the remote store (tiered storage). It needs kaas.remote.storage.url, and excludes compaction."),
	key("retention.bytes", configdef.TypeLong, "-1", "log.retention.bytes", nil,
		"Size of a partition above which its oldest segments are deleted. -1 means no limit."),
	key("retention.ms", configdef.TypeLong, "604800000", "log.retention.ms", configdef.AtLeast(-1),
		"How long records are retained. -1 means forever."),
	key("segment.bytes", configdef.TypeInt, "1073741824", "log.segment.bytes", configdef.AtLeast(minSegmentBytes),
		"Size at which a segment is rolled. Retention and compaction work on closed segments."),
	key("segment.index.bytes", configdef.TypeInt, "10485760", "log.index.size.max.bytes", configdef.AtLeast(4),
		"No effect: an index grows with its segment."),
	key("segment.jitter.ms", configdef.TypeLong, "0", "log.roll.jitter.ms", configdef.AtLeast(0),
		"No effect: segments roll without jitter."),
	key("segment.ms", configdef.TypeLong, "604800000", "log.roll.ms", configdef.AtLeast(1),
		"Age at which a segment is rolled even if it is not full."),
	key("unclean.leader.election.enable", configdef.TypeBoolean, "false", "unclean.leader.election.enable", nil,
		"No effect: every new leader has all acknowledged records."),
}

// allKeys are keys and newerKeys in alphabetical order.
var allKeys = slices.SortedFunc(slices.Values(slices.Concat(keys, newerKeys)), func(a, b Key) int { return strings.Compare(a.Name, b.Name) })

// Keys returns the topic keys in alphabetical order, a fresh copy.
func Keys() []Key { return slices.Clone(allKeys) }

// Lookup returns the key of that name. The error is a *configdef.UnknownKeyError that names the
// nearest key.
func Lookup(name string) (Key, error) {
	if key, found := keysByName()[name]; found {
		return key, nil
	}
	names := make([]string, len(allKeys))
	for i, key := range allKeys {
		names[i] = key.Name
	}
	return Key{}, &configdef.UnknownKeyError{Kind: "topic", Name: name, Nearest: configdef.Nearest(name, names)}
}

var keysByName = sync.OnceValue(func() map[string]Key {
	byName := make(map[string]Key, len(allKeys))
	for _, key := range allKeys {
		byName[key.Name] = key
	}
	return byName
})
