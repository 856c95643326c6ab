package streams

import "time"

// Assignor is the name of the only task assignor.
const Assignor = "sticky"

// Config holds the broker's settings for the protocol.
type Config struct {
	// MaxSize bounds the members of a group [group.streams.max.size]; 0 means no limit.
	MaxSize int
	// Settings returns the current settings of a group. It is called under a slot's lock and must
	// not block. nil: Kafka's defaults.
	Settings func(group string) Settings
}

// Settings are those that each group may override.
type Settings struct {
	SessionTimeout    time.Duration // [streams.session.timeout.ms]; 0 means 45 s
	HeartbeatInterval time.Duration // [streams.heartbeat.interval.ms]; 0 means 5 s
	// AssignmentInterval is the least time between two target assignments
	// [streams.assignment.interval.ms].
	AssignmentInterval time.Duration
	// InitialDelay is how long the first member of an empty group waits for others
	// [streams.initial.rebalance.delay.ms].
	InitialDelay          time.Duration
	Standbys              int           // of each task with a changelog [streams.num.standby.replicas]
	TaskOffsetInterval    time.Duration // [streams.task.offset.interval.ms]; 0 means 1 min
	AcceptableRecoveryLag int64         // only passed to members [streams.acceptable.recovery.lag]
	// RackAwareTags are the client tags without which a member gets MissingClientTags
	// [streams.rack.aware.assignment.tags]. They do not affect the assignment.
	RackAwareTags []string
}
