package storage

import (
	"cmp"
	"time"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
)

// Config holds the settings of one partition, which can change while it is open. Names in brackets
// are Kafka's topic configurations.
//
// What a 0 means depends on where the Config comes from. In a struct literal, it counts as left out
// and gets the value of DefaultLogConfig, which has no retention limit, so an omission never
// deletes a record. In the result of DefaultConfig, DefaultLogConfig or Partition.Config, a 0 is a
// value. To set a limit of 0, change one of those.
type Config struct {
	// SegmentBytes is the largest size of a segment, from 14 bytes to 2 GiB - 1 [segment.bytes].
	SegmentBytes int64
	// SegmentAge rolls the segment when a batch is that much newer than the segment's first batch,
	// by their largest timestamps [segment.ms].
	SegmentAge time.Duration
	// IndexInterval is the number of log bytes between index entries [index.interval.bytes].
	IndexInterval int
	// RetentionAge deletes segments whose newest record is older, and with transactions also their last append.
	// Negative means no limit [retention.ms].
	RetentionAge time.Duration
	// RetentionBytes deletes closed segments while the log is larger. Negative means no limit
	// [retention.bytes].
	RetentionBytes int64
	// Delete enables RetentionAge and RetentionBytes, which have no effect without it. DeleteRecords
	// does not need it [cleanup.policy has delete].
	Delete bool
	// Compact enables compaction [cleanup.policy has compact].
	Compact bool
	// FlushMessages is the number of records between syncs. With 1, every commit is durable before
	// it is acknowledged [flush.messages].
	FlushMessages int64
	// FlushInterval is the longest time between syncs if FlushMessages is above 1. It is capped at
	// one second [flush.ms].
	FlushInterval time.Duration
	// AppendTime gives batches the broker's time [message.timestamp.type=LogAppendTime].
	AppendTime bool
	// ProducerExpiry is how long the state of an idle producer without an open transaction is kept
	// [producer.id.expiration.ms]. A negative one keeps it.
	ProducerExpiry time.Duration

	// MinCleanableDirtyRatio is the share of uncompacted bytes at which a compaction starts
	// [min.cleanable.dirty.ratio].
	MinCleanableDirtyRatio float64
	// MinCompactionLag exempts segments with a newer record from compaction. Zero or negative
	// exempts none [min.compaction.lag.ms].
	MinCompactionLag time.Duration
	// MaxCompactionLag is the age at which a record is compacted regardless of the dirty ratio.
	// Zero or negative means no limit [max.compaction.lag.ms].
	MaxCompactionLag time.Duration
	// DeleteRetention is how long a tombstone stays readable [delete.retention.ms].
	DeleteRetention time.Duration

	// CompressionLevels apply when compaction compresses a batch again [compression.gzip.level,
	// compression.lz4.level, compression.zstd.level].
	CompressionLevels batch.Levels

	// VerifyTransactions requires a Verification with the first batch of a transaction [broker:
	// transaction.partition.verification.enable].
	VerifyTransactions bool

	Remote RemoteConfig

	// complete is set by DefaultConfig and withDefaults. A 0 is then a value, and not an omission.
	complete bool
}

// RemoteConfig holds a partition's settings for tiered storage (KIP-405, KIP-950). RetentionAge and
// RetentionBytes apply to both tiers together. A log with Config.Compact uploads nothing, and a log
// with remote segments is not compacted.
//
// As in Config, a local retention of 0 in a literal was left out, and means no limit.
type RemoteConfig struct {
	// Enabled copies records to RemoteOptions.Store [remote.storage.enable].
	Enabled bool
	// CopyDisabled stops uploads and local retention [remote.log.copy.disable].
	CopyDisabled bool
	// DeleteOnDisable deletes the remote segments if Enabled is false, and moves the log start to the
	// first local offset. Otherwise they stay readable [remote.log.delete.on.disable].
	DeleteOnDisable bool
	// LocalRetentionAge removes uploaded files whose newest record or last append is older. It also
	// bounds the wait for an upload, and the age of the active segment. Negative means no limit
	// [local.retention.ms].
	LocalRetentionAge time.Duration
	// LocalRetentionBytes removes uploaded files, except the last, while the local log is larger.
	// Negative means no limit [local.retention.bytes].
	LocalRetentionBytes int64
	// Description is UTF-8 text that is stored in each object, for a recovery without the volume.
	Description string

	// complete is set by DefaultConfig and withDefaults. A 0 is then a value, and not an omission.
	complete bool
}

// DefaultConfig returns Kafka 3.7's defaults, except that FlushMessages is 1: an acknowledged
// record is on disk.
func DefaultConfig() Config {
	return Config{
		SegmentBytes:   1 << 30,
		SegmentAge:     7 * 24 * time.Hour,
		IndexInterval:  4096,
		RetentionAge:   7 * 24 * time.Hour,
		RetentionBytes: -1,
		Delete:         true,
		FlushMessages:  1,
		FlushInterval:  time.Second,
		ProducerExpiry: 24 * time.Hour,

		MinCleanableDirtyRatio: 0.5,
		DeleteRetention:        24 * time.Hour,

		VerifyTransactions: true,

		Remote: RemoteConfig{LocalRetentionAge: -1, LocalRetentionBytes: -1, complete: true},

		complete: true,
	}
}

// withDefaults fills in the numbers that a literal has left out. It applies wherever a Config
// enters the engine.
func (c Config) withDefaults() Config {
	d := DefaultLogConfig()
	// No valid Config has a SegmentBytes of 0, so such a one is treated as a literal.
	if !c.complete || c.SegmentBytes == 0 {
		c.SegmentBytes = cmp.Or(c.SegmentBytes, d.SegmentBytes)
		c.SegmentAge = cmp.Or(c.SegmentAge, d.SegmentAge)
		c.IndexInterval = cmp.Or(c.IndexInterval, d.IndexInterval)
		c.RetentionAge = cmp.Or(c.RetentionAge, d.RetentionAge)
		c.RetentionBytes = cmp.Or(c.RetentionBytes, d.RetentionBytes)
		c.FlushMessages = cmp.Or(c.FlushMessages, d.FlushMessages)
		c.FlushInterval = cmp.Or(c.FlushInterval, d.FlushInterval)
		c.ProducerExpiry = cmp.Or(c.ProducerExpiry, d.ProducerExpiry)
		c.MinCleanableDirtyRatio = cmp.Or(c.MinCleanableDirtyRatio, d.MinCleanableDirtyRatio)
		c.DeleteRetention = cmp.Or(c.DeleteRetention, d.DeleteRetention)
	}
	// Remote has its own flag, because a caller may put a RemoteConfig literal into a complete
	// Config.
	if !c.Remote.complete {
		c.Remote.LocalRetentionAge = cmp.Or(c.Remote.LocalRetentionAge, d.Remote.LocalRetentionAge)
		c.Remote.LocalRetentionBytes = cmp.Or(c.Remote.LocalRetentionBytes, d.Remote.LocalRetentionBytes)
	}
	c.complete = true
	c.Remote.complete = true
	return c
}

// With FlushMessages above 1, a crash can lose at most maxUnsynced bytes, and the records of at
// most maxSyncDelay.
const (
	maxUnsynced  = 64 << 20
	maxSyncDelay = time.Second
	// maxUnsyncedSegments bounds the files that wait for their sync: each is open until then.
	maxUnsyncedSegments = 100
)

// syncDelay is the longest time that written bytes may wait for a sync.
func (c Config) syncDelay() time.Duration {
	if c.FlushInterval >= 0 && c.FlushInterval < maxSyncDelay {
		return c.FlushInterval
	}
	return maxSyncDelay
}
