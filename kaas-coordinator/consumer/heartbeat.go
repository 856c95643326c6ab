package consumer

import (
	"time"

	"github.com/google/uuid"
)

// Member epochs with a meaning of their own.
const (
	JoinEpoch        int32 = 0
	LeaveEpoch       int32 = -1
	StaticLeaveEpoch int32 = -2 // the partitions are kept for the instance until its session expires
)

// Heartbeat is a ConsumerGroupHeartbeat request. A nil field means "unchanged".
type Heartbeat struct {
	MemberID string
	// RequireMemberID is set from v1, where the client chooses its id (KIP-1082).
	RequireMemberID  bool
	Epoch            int32
	InstanceID       *string
	RackID           *string
	ClientID         string
	ClientHost       string
	RebalanceTimeout time.Duration // for revoking partitions; -1 ms: unchanged
	Topics           []string
	Regex            *string // RE2, matched against whole topic names; empty: none
	Assignor         *string
	Owned            []TopicPartitions
	// Principal filters the topics that Regex matches; nil allows all.
	Principal Principal
}

// Principal is the identity that a heartbeat was sent with. Its methods must not block, and may be
// called after the heartbeat has returned.
type Principal interface {
	// Name identifies the principal. Members with the same name and regular expression share the
	// topics that it matches.
	Name() string
	// MayDescribe reports whether the ACLs allow Describe on a topic.
	MayDescribe(topic string) bool
	// ACLVersion returns a comparable value that changes when the ACLs do.
	ACLVersion() any
}

// TopicPartitions names partitions of one topic.
type TopicPartitions struct {
	TopicID    uuid.UUID
	Topic      string // only in a Description
	Partitions []int32
}

// HeartbeatResult answers a Heartbeat.
type HeartbeatResult struct {
	MemberID string
	Epoch    int32
	Interval time.Duration // until the next heartbeat; 0 after leaving
	// Assignment lists all partitions that the member may consume; nil: unchanged.
	Assignment []TopicPartitions
}
