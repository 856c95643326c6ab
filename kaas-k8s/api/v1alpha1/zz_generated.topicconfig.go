// Code generated from the topic settings of kaas-broker. DO NOT EDIT.

//go:build crdschema

package v1alpha1

// TopicConfig is the schema of spec.config.
//
// +kubebuilder:pruning:PreserveUnknownFields
// +kubebuilder:validation:MaxProperties=64
// +kubebuilder:validation:XValidation:rule="!(has(self.retentionMs) && has(self.retention__dot__ms))",message="retentionMs and retention.ms are the same setting; keep one of them"
// +kubebuilder:validation:XValidation:rule="!(has(self.retentionBytes) && has(self.retention__dot__bytes))",message="retentionBytes and retention.bytes are the same setting; keep one of them"
// +kubebuilder:validation:XValidation:rule="!(has(self.segmentBytes) && has(self.segment__dot__bytes))",message="segmentBytes and segment.bytes are the same setting; keep one of them"
// +kubebuilder:validation:XValidation:rule="!(has(self.segmentMs) && has(self.segment__dot__ms))",message="segmentMs and segment.ms are the same setting; keep one of them"
// +kubebuilder:validation:XValidation:rule="!(has(self.cleanupPolicy) && has(self.cleanup__dot__policy))",message="cleanupPolicy and cleanup.policy are the same setting; keep one of them"
// +kubebuilder:validation:XValidation:rule="!(has(self.minCompactionLagMs) && has(self.min__dot__compaction__dot__lag__dot__ms))",message="minCompactionLagMs and min.compaction.lag.ms are the same setting; keep one of them"
// +kubebuilder:validation:XValidation:rule="!(has(self.deleteRetentionMs) && has(self.delete__dot__retention__dot__ms))",message="deleteRetentionMs and delete.retention.ms are the same setting; keep one of them"
// +kubebuilder:validation:XValidation:rule="!(has(self.flushMessages) && has(self.flush__dot__messages))",message="flushMessages and flush.messages are the same setting; keep one of them"
type TopicConfig struct {
	// Retention policy: delete removes old segments by age and size, compact keeps the last record of each key. Both can be combined.
	CleanupPolicy cleanupPolicy `json:"cleanup.policy,omitempty"`
	// Alias of cleanup.policy.
	CleanupPolicyField cleanupPolicy `json:"cleanupPolicy,omitempty"`
	// Level at which the broker compresses with gzip: from 1 (fastest) to 9 (smallest), or -1 for the library's default. A batch that is stored as the producer sent it keeps the producer's level.
	CompressionGzipLevel wholeNumber `json:"compression.gzip.level,omitempty"`
	// Level at which the broker compresses with lz4, from 1 to 17. As in Kafka, 9 selects the fast compressor and any other level the high-compression one. Levels 1 to 8 and 10 give the same result.
	CompressionLz4Level wholeNumber `json:"compression.lz4.level,omitempty"`
	// Codec in which records are stored. The value producer keeps the producer's codec.
	// +kubebuilder:validation:Enum=uncompressed;zstd;lz4;snappy;gzip;producer
	CompressionType string `json:"compression.type,omitempty"`
	// Level at which the broker compresses with zstd, from -131072 to 22. kaas has four speeds: below 3 (fastest), 3 to 5, 6 to 9, and from 10 (slowest). 0 means 3. High levels compress less than in Kafka, and not every batch gets smaller.
	CompressionZstdLevel wholeNumber `json:"compression.zstd.level,omitempty"`
	// How long a tombstone stays readable in a compacted topic.
	DeleteRetentionMs duration `json:"delete.retention.ms,omitempty"`
	// Alias of delete.retention.ms.
	DeleteRetentionMsField duration `json:"deleteRetentionMs,omitempty"`
	// Allows share groups to use the topic as their dead-letter topic. The brokers write to it without ACLs.
	// +kubebuilder:validation:Schemaless
	// +kubebuilder:pruning:PreserveUnknownFields
	// +kubebuilder:validation:Enum={true,false,"true","false","True","False","TRUE","FALSE"}
	ErrorsDeadletterqueueGroupEnable any `json:"errors.deadletterqueue.group.enable,omitempty"`
	// No effect: kaas deletes an expired file when its last reader is done.
	FileDeleteDelayMs duration `json:"file.delete.delay.ms,omitempty"`
	// Number of records that may wait for an fsync. With 1, the default in kaas, a record is acknowledged only after the fsync. With more, acknowledged records can be lost.
	FlushMessages oneOrMore `json:"flush.messages,omitempty"`
	// Alias of flush.messages.
	FlushMessagesField oneOrMore `json:"flushMessages,omitempty"`
	// Longest time that written records wait for an fsync if flush.messages is above 1. kaas waits one second at most.
	FlushMs duration `json:"flush.ms,omitempty"`
	// No effect: kaas does not replicate.
	// +kubebuilder:validation:MaxLength=262144
	FollowerReplicationThrottledReplicas string `json:"follower.replication.throttled.replicas,omitempty"`
	// Bytes of log between two entries of the offset index.
	IndexIntervalBytes size `json:"index.interval.bytes,omitempty"`
	// No effect: kaas checks the records of every batch.
	// +kubebuilder:validation:MaxLength=262144
	KaasRecordValidation string `json:"kaas.record.validation,omitempty"`
	// No effect: kaas does not replicate.
	// +kubebuilder:validation:MaxLength=262144
	LeaderReplicationThrottledReplicas string `json:"leader.replication.throttled.replicas,omitempty"`
	// Size of a tiered partition on the volume above which its oldest uploaded segments are deleted there. -2 means retention.bytes.
	LocalRetentionBytes sizeOrInherited `json:"local.retention.bytes,omitempty"`
	// How long the uploaded records of a tiered topic also stay on the volume. -2 means retention.ms.
	LocalRetentionMs durationOrInherited `json:"local.retention.ms,omitempty"`
	// Maximum age of a record before its partition is due for compaction.
	MaxCompactionLagMs positiveDuration `json:"max.compaction.lag.ms,omitempty"`
	// Largest record batch that a producer may send, after compression.
	MaxMessageBytes size `json:"max.message.bytes,omitempty"`
	// Whether records are converted for consumers that know only old record formats. If not, these consumers get an error.
	// +kubebuilder:validation:Schemaless
	// +kubebuilder:pruning:PreserveUnknownFields
	// +kubebuilder:validation:Enum={true,false,"true","false","True","False","TRUE","FALSE"}
	MessageDownconversionEnable any `json:"message.downconversion.enable,omitempty"`
	// No effect: kaas always stores record format 2.
	// +kubebuilder:validation:MaxLength=32
	MessageFormatVersion string `json:"message.format.version,omitempty"`
	// How far a record's timestamp may be ahead of the broker's clock before the record is refused.
	MessageTimestampAfterMaxMs duration `json:"message.timestamp.after.max.ms,omitempty"`
	// How far a record's timestamp may be behind the broker's clock before the record is refused.
	MessageTimestampBeforeMaxMs duration `json:"message.timestamp.before.max.ms,omitempty"`
	// Older form of the before and after limits on timestamps. It replaces whichever of them is at its default.
	MessageTimestampDifferenceMaxMs duration `json:"message.timestamp.difference.max.ms,omitempty"`
	// Source of record timestamps: the producer (CreateTime) or the broker (LogAppendTime).
	// +kubebuilder:validation:Enum=CreateTime;LogAppendTime
	MessageTimestampType string `json:"message.timestamp.type,omitempty"`
	// Share of a log that must be uncompacted before it is compacted again. A lower value saves space and costs I/O.
	// +kubebuilder:validation:Schemaless
	// +kubebuilder:pruning:PreserveUnknownFields
	MinCleanableDirtyRatio any `json:"min.cleanable.dirty.ratio,omitempty"`
	// Minimum age of a record before compaction may remove it.
	MinCompactionLagMs duration `json:"min.compaction.lag.ms,omitempty"`
	// Alias of min.compaction.lag.ms.
	MinCompactionLagMsField duration `json:"minCompactionLagMs,omitempty"`
	// No effect on durability, and never a reason to refuse a write: kaas stores one copy, on the shared volume. Metadata lists at least this many brokers as replicas, if the cluster has them.
	MinInsyncReplicas oneOrMore `json:"min.insync.replicas,omitempty"`
	// No effect: kaas does not preallocate segments.
	// +kubebuilder:validation:Schemaless
	// +kubebuilder:pruning:PreserveUnknownFields
	// +kubebuilder:validation:Enum={true,false,"true","false","True","False","TRUE","FALSE"}
	Preallocate any `json:"preallocate,omitempty"`
	// Stops the uploads of a tiered topic. Its remote records stay readable until retention deletes them.
	// +kubebuilder:validation:Schemaless
	// +kubebuilder:pruning:PreserveUnknownFields
	// +kubebuilder:validation:Enum={true,false,"true","false","True","False","TRUE","FALSE"}
	RemoteLogCopyDisable any `json:"remote.log.copy.disable,omitempty"`
	// Allows remote.storage.enable to change to false, which deletes all records that are only in the remote store.
	// +kubebuilder:validation:Schemaless
	// +kubebuilder:pruning:PreserveUnknownFields
	// +kubebuilder:validation:Enum={true,false,"true","false","True","False","TRUE","FALSE"}
	RemoteLogDeleteOnDisable any `json:"remote.log.delete.on.disable,omitempty"`
	// Copies records to the remote store (tiered storage). It needs kaas.remote.storage.url, and excludes compaction.
	// +kubebuilder:validation:Schemaless
	// +kubebuilder:pruning:PreserveUnknownFields
	// +kubebuilder:validation:Enum={true,false,"true","false","True","False","TRUE","FALSE"}
	RemoteStorageEnable any `json:"remote.storage.enable,omitempty"`
	// Size of a partition above which its oldest segments are deleted. -1 means no limit.
	RetentionBytes sizeOrUnlimited `json:"retention.bytes,omitempty"`
	// Alias of retention.bytes.
	RetentionBytesField sizeOrUnlimited `json:"retentionBytes,omitempty"`
	// How long records are retained. -1 means forever.
	RetentionMs durationOrUnlimited `json:"retention.ms,omitempty"`
	// Alias of retention.ms.
	RetentionMsField durationOrUnlimited `json:"retentionMs,omitempty"`
	// Size at which a segment is rolled. Retention and compaction work on closed segments.
	SegmentBytes positiveSize `json:"segment.bytes,omitempty"`
	// Alias of segment.bytes.
	SegmentBytesField positiveSize `json:"segmentBytes,omitempty"`
	// No effect: an index grows with its segment.
	SegmentIndexBytes positiveSize `json:"segment.index.bytes,omitempty"`
	// No effect: segments roll without jitter.
	SegmentJitterMs duration `json:"segment.jitter.ms,omitempty"`
	// Age at which a segment is rolled even if it is not full.
	SegmentMs positiveDuration `json:"segment.ms,omitempty"`
	// Alias of segment.ms.
	SegmentMsField positiveDuration `json:"segmentMs,omitempty"`
	// No effect: every new leader has all acknowledged records.
	// +kubebuilder:validation:Schemaless
	// +kubebuilder:pruning:PreserveUnknownFields
	// +kubebuilder:validation:Enum={true,false,"true","false","True","False","TRUE","FALSE"}
	UncleanLeaderElectionEnable any `json:"unclean.leader.election.enable,omitempty"`
}
