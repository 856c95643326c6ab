//go:build crdschema

package v1alpha1

import "k8s.io/apimachinery/pkg/util/intstr"

// This file is for scripts/generate-crds.sh alone, which builds the resource definitions with the
// tag crdschema. There, the struct below takes the place of the map in topicconfig.go: only a
// struct can give each key a description and a rule. Keys that are not listed are stored as well,
// since brokers may be newer than the definitions. A number that a rule refuses must be one that
// the brokers refuse: they write into the resource what their clients have set.

// wholeNumber is a whole number.
//
// +kubebuilder:validation:XIntOrString
// +kubebuilder:validation:MaxLength=32
// +kubebuilder:validation:XValidation:rule="type(self) == int || self.matches('^ *[+-]?[0-9]+ *$')",message="write a whole number without a unit: bytes, milliseconds or a count"
type wholeNumber intstr.IntOrString

// orUnlimited is a whole number of -1 or more.
//
// +kubebuilder:validation:XIntOrString
// +kubebuilder:validation:MaxLength=32
// +kubebuilder:validation:XValidation:rule="type(self) == int ? self >= -1 : self.matches('^ *([+]?[0-9]+|-0*1) *$')",message="write milliseconds as a whole number without a unit, for example 604800000 for 7 days; -1 sets no limit"
type orUnlimited intstr.IntOrString

// orInherited is a whole number of -2 or more.
//
// +kubebuilder:validation:XIntOrString
// +kubebuilder:validation:MaxLength=32
// +kubebuilder:validation:XValidation:rule="type(self) == int ? self >= -2 : self.matches('^ *([+]?[0-9]+|-0*[12]) *$')",message="write a whole number of -2 or more, without a unit"
type orInherited intstr.IntOrString

// zeroOrMore is a whole number of 0 or more.
//
// +kubebuilder:validation:XIntOrString
// +kubebuilder:validation:MaxLength=32
// +kubebuilder:validation:XValidation:rule="type(self) == int ? self >= 0 : self.matches('^ *([+]?[0-9]+|-0+) *$')",message="write a whole number of 0 or more, without a unit"
type zeroOrMore intstr.IntOrString

// oneOrMore is a whole number of 1 or more.
//
// +kubebuilder:validation:XIntOrString
// +kubebuilder:validation:MaxLength=32
// +kubebuilder:validation:XValidation:rule="type(self) == int ? self >= 1 : self.matches('^ *[+]?0*[1-9][0-9]* *$')",message="write a whole number of 1 or more, without a unit"
type oneOrMore intstr.IntOrString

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
	// What becomes of old segments: delete drops them by age and size, compact
	// keeps the last record of each key. Both may be named.
	// +kubebuilder:validation:MaxLength=64
	// +kubebuilder:validation:XValidation:rule="self.matches('^ *((compact|delete) *(, *(compact|delete) *)*)?$')",message="write delete, compact, or compact,delete"
	CleanupPolicy string `json:"cleanup.policy,omitempty"`
	// Codec in which the topic's records are stored. With producer they stay as
	// they were sent.
	// +kubebuilder:validation:Enum=uncompressed;zstd;lz4;snappy;gzip;producer
	CompressionType string `json:"compression.type,omitempty"`
	// How long a deletion marker of a compacted topic stays readable, so that a
	// slow consumer still learns of the deletion.
	DeleteRetentionMs zeroOrMore `json:"delete.retention.ms,omitempty"`
	// Kafka's pause before an expired file is removed. Stored without effect: kaas
	// removes a file when its last reader is done.
	FileDeleteDelayMs zeroOrMore `json:"file.delete.delay.ms,omitempty"`
	// Records that may wait for a sync to disk. With 1, the default in kaas,
	// acks=all is answered only after the sync; more trades that promise for
	// speed.
	FlushMessages oneOrMore `json:"flush.messages,omitempty"`
	// Longest time that written records wait for a sync. It counts when
	// flush.messages is above 1, and kaas never waits longer than a second.
	FlushMs zeroOrMore `json:"flush.ms,omitempty"`
	// Replicas whose copying Kafka slows down on the receiving side. Stored
	// without effect: there are no replicas to copy.
	// +kubebuilder:validation:MaxLength=262144
	FollowerReplicationThrottledReplicas string `json:"follower.replication.throttled.replicas,omitempty"`
	// Bytes of log between two entries of the offset index. Fewer find an offset
	// with less reading and need a larger index.
	IndexIntervalBytes zeroOrMore `json:"index.interval.bytes,omitempty"`
	// Replicas whose copying Kafka slows down on the sending side. Stored without
	// effect: there are no replicas to copy.
	// +kubebuilder:validation:MaxLength=262144
	LeaderReplicationThrottledReplicas string `json:"leader.replication.throttled.replicas,omitempty"`
	// Bytes of a partition that tiered storage keeps near. Stored without effect.
	LocalRetentionBytes orInherited `json:"local.retention.bytes,omitempty"`
	// Time that tiered storage keeps a record near. Stored without effect.
	LocalRetentionMs orInherited `json:"local.retention.ms,omitempty"`
	// Age after which a record of a compacted topic has to be considered by
	// compaction.
	MaxCompactionLagMs oneOrMore `json:"max.compaction.lag.ms,omitempty"`
	// Largest record batch that a producer may send, as it travels, compression
	// included.
	MaxMessageBytes zeroOrMore `json:"max.message.bytes,omitempty"`
	// Whether consumers that only know old record formats get their records
	// converted. If not, they get an error.
	// +kubebuilder:validation:Schemaless
	// +kubebuilder:pruning:PreserveUnknownFields
	// +kubebuilder:validation:Enum={true,false,"true","false","True","False","TRUE","FALSE"}
	MessageDownconversionEnable any `json:"message.downconversion.enable,omitempty"`
	// Left over from when records had several formats. Stored without effect: kaas
	// stores format 2.
	// +kubebuilder:validation:MaxLength=32
	MessageFormatVersion string `json:"message.format.version,omitempty"`
	// How far a producer's timestamp may lie ahead of the broker's clock; a record
	// beyond it is refused.
	MessageTimestampAfterMaxMs zeroOrMore `json:"message.timestamp.after.max.ms,omitempty"`
	// How far a producer's timestamp may lie behind the broker's clock; a record
	// beyond it is refused.
	MessageTimestampBeforeMaxMs zeroOrMore `json:"message.timestamp.before.max.ms,omitempty"`
	// Older form of the limits before and after; it counts where one of those is
	// at its default.
	MessageTimestampDifferenceMaxMs zeroOrMore `json:"message.timestamp.difference.max.ms,omitempty"`
	// Whose clock dates a record: the producer's (CreateTime) or the broker's at
	// arrival (LogAppendTime).
	// +kubebuilder:validation:Enum=CreateTime;LogAppendTime
	MessageTimestampType string `json:"message.timestamp.type,omitempty"`
	// Share of a compacted log that must be new before it is compacted again.
	// Lower saves space and costs work.
	// +kubebuilder:validation:Schemaless
	// +kubebuilder:pruning:PreserveUnknownFields
	MinCleanableDirtyRatio any `json:"min.cleanable.dirty.ratio,omitempty"`
	// Age that a record of a compacted topic must have before compaction may
	// remove it.
	MinCompactionLagMs zeroOrMore `json:"min.compaction.lag.ms,omitempty"`
	// In-sync replicas that Kafka requires for an acknowledgement. kaas stores one copy, and lists at
	// least this many brokers as replicas if the cluster has them.
	MinInsyncReplicas oneOrMore `json:"min.insync.replicas,omitempty"`
	// Whether Kafka reserves a segment's space when it creates the file. Stored
	// without effect.
	// +kubebuilder:validation:Schemaless
	// +kubebuilder:pruning:PreserveUnknownFields
	// +kubebuilder:validation:Enum={true,false,"true","false","True","False","TRUE","FALSE"}
	Preallocate any `json:"preallocate,omitempty"`
	// Tiered storage of the topic. Only false is accepted.
	// +kubebuilder:validation:Schemaless
	// +kubebuilder:pruning:PreserveUnknownFields
	// +kubebuilder:validation:Enum={true,false,"true","false","True","False","TRUE","FALSE"}
	RemoteStorageEnable any `json:"remote.storage.enable,omitempty"`
	// Size of a partition above which its oldest segments are dropped. A negative
	// number sets no limit.
	RetentionBytes wholeNumber `json:"retention.bytes,omitempty"`
	// How long records are kept. -1 keeps them for ever.
	RetentionMs orUnlimited `json:"retention.ms,omitempty"`
	// Size at which a segment is closed and the next one begins. Retention and
	// compaction work on closed segments.
	SegmentBytes oneOrMore `json:"segment.bytes,omitempty"`
	// Kafka's bound on the size of an index file. Stored without effect: indexes
	// grow with their segments.
	SegmentIndexBytes oneOrMore `json:"segment.index.bytes,omitempty"`
	// Kafka's random share of segment.ms that spreads the closing of segments.
	// Stored without effect.
	SegmentJitterMs zeroOrMore `json:"segment.jitter.ms,omitempty"`
	// Age at which a segment is closed even if it is small, so that retention and
	// compaction can reach its records.
	SegmentMs oneOrMore `json:"segment.ms,omitempty"`
	// Whether Kafka may choose a leader that lacks records. Stored without effect:
	// that never happens here.
	// +kubebuilder:validation:Schemaless
	// +kubebuilder:pruning:PreserveUnknownFields
	// +kubebuilder:validation:Enum={true,false,"true","false","True","False","TRUE","FALSE"}
	UncleanLeaderElectionEnable any `json:"unclean.leader.election.enable,omitempty"`

	// The same as retention.ms, in the spelling of Kubernetes.
	RetentionMsField orUnlimited `json:"retentionMs,omitempty"`
	// The same as retention.bytes, in the spelling of Kubernetes.
	RetentionBytesField wholeNumber `json:"retentionBytes,omitempty"`
	// The same as segment.bytes, in the spelling of Kubernetes.
	SegmentBytesField oneOrMore `json:"segmentBytes,omitempty"`
	// The same as segment.ms, in the spelling of Kubernetes.
	SegmentMsField oneOrMore `json:"segmentMs,omitempty"`
	// The same as cleanup.policy, in the spelling of Kubernetes.
	// +kubebuilder:validation:MaxLength=64
	// +kubebuilder:validation:XValidation:rule="self.matches('^ *((compact|delete) *(, *(compact|delete) *)*)?$')",message="write delete, compact, or compact,delete"
	CleanupPolicyField string `json:"cleanupPolicy,omitempty"`
	// The same as min.compaction.lag.ms, in the spelling of Kubernetes.
	MinCompactionLagMsField zeroOrMore `json:"minCompactionLagMs,omitempty"`
	// The same as delete.retention.ms, in the spelling of Kubernetes.
	DeleteRetentionMsField zeroOrMore `json:"deleteRetentionMs,omitempty"`
	// The same as flush.messages, in the spelling of Kubernetes.
	FlushMessagesField oneOrMore `json:"flushMessages,omitempty"`
}
