package streams

import "time"

// Heartbeat is a StreamsGroupHeartbeat request. A nil field means "unchanged". The coordinator may
// keep what it refers to, so the caller must not change that.
type Heartbeat struct {
	MemberID         string
	Epoch            int32 // also consumer.JoinEpoch, LeaveEpoch or StaticLeaveEpoch
	EndpointEpoch    int32 // from the last result
	InstanceID       *string
	RackID           *string
	ProcessID        *string
	ClientID         string
	ClientHost       string
	RebalanceTimeout time.Duration // for revoking tasks; -1 ms: unchanged
	Topology         *Topology     // only in a join
	// Active, Standby and Warmup are the tasks that the member runs. All or none are nil.
	Active, Standby, Warmup     []Tasks
	Endpoint                    *Endpoint // in a join, nil means none
	ClientTags                  []KeyValue
	TaskOffsets, TaskEndOffsets []TaskOffset
	// Shutdown gives all members the status ShutdownApplication until the group is empty.
	Shutdown bool
}

// Endpoint is where a process answers interactive queries [application.server].
type Endpoint struct {
	Host string `json:"host"`
	Port uint16 `json:"port"`
}

// HeartbeatResult answers a Heartbeat. After a leave it has only MemberID and Epoch. Its slices,
// except Statuses, are shared and must not be changed.
type HeartbeatResult struct {
	MemberID              string
	Epoch                 int32
	Interval              time.Duration // until the next heartbeat
	TaskOffsetInterval    time.Duration
	AcceptableRecoveryLag int64
	Statuses              []Status
	Assignment            *Assignment // nil: unchanged
	EndpointEpoch         int32
	Endpoints             []EndpointPartitions // one for each endpoint; nil: unchanged
	// MissingTopics are the internal topics that the caller should create, with their partition
	// counts. They come with the status MissingInternalTopics.
	MissingTopics []InternalTopic
}

// EndpointPartitions lists the input partitions of the tasks of all members with one endpoint.
// Active includes the tasks that they are about to get, and that are assigned to no other member.
type EndpointPartitions struct {
	Endpoint        Endpoint
	Active, Standby []TopicPartitions
}

// TopicPartitions names partitions of one topic.
type TopicPartitions struct {
	Topic      string
	Partitions []int32
}

// Status is a condition of a group or member that does not fail the heartbeat.
type Status struct {
	Code   StatusCode
	Detail string
}

// StatusCode is the number of a Status on the wire.
type StatusCode int8

// The status codes, with Kafka's names.
const (
	StaleTopology StatusCode = iota
	MissingSourceTopics
	IncorrectlyPartitionedTopics
	MissingInternalTopics
	ShutdownApplication
	AssignmentDelayed
	MissingClientTags // must not be sent in version 0, whose clients do not know it
)
