package config

import (
	"slices"
	"time"
)

// StreamsGroups is about groups that use the Streams rebalance protocol (KIP-1071).
type StreamsGroups struct {
	// Enabled is false if the settings turn the protocol off.
	Enabled bool
	// SessionTimeout is the time without a heartbeat after which a member is removed.
	SessionTimeout Bounded
	// HeartbeatInterval is the interval that is sent to members. Its default is below that of
	// SessionTimeout.
	HeartbeatInterval Bounded
	// AssignmentInterval is the minimum time between two computations of a group's assignment.
	AssignmentInterval Bounded
	// InitialDelay is the time that an empty group waits for more members.
	InitialDelay time.Duration
	// Standbys is the number of standbys for each stateful task.
	Standbys BoundedCount
	// MaxSize is the maximum number of members of a group.
	MaxSize int
	// RackAwareTags are the client tags that each member should have, separated by commas.
	RackAwareTags string
}

var (
	streamsSessionKeys    = groupBounds("streams", "session.timeout.ms")
	streamsHeartbeatKeys  = groupBounds("streams", "heartbeat.interval.ms")
	streamsAssignmentKeys = groupBounds("streams", "assignment.interval.ms")
	standbyKeys           = boundedKeys{value: "group.streams.num.standby.replicas", max: "group.streams.max.standby.replicas"}
)

// StreamsGroups is what holds for streams groups under these values.
func (v Values) StreamsGroups() StreamsGroups {
	return StreamsGroups{
		Enabled:            slices.Contains(v.value(keyProtocols).List(), "streams"),
		SessionTimeout:     streamsSessionKeys.bounded(v),
		HeartbeatInterval:  streamsHeartbeatKeys.bounded(v),
		AssignmentInterval: streamsAssignmentKeys.bounded(v),
		InitialDelay:       v.value(keyStreamsDelay).Milliseconds(),
		Standbys:           BoundedCount{Default: int(v.value(standbyKeys.value).Int64()), Max: int(v.value(standbyKeys.max).Int64())},
		MaxSize:            int(v.value(keyStreamsSize).Int64()),
		RackAwareTags:      v.value(keyStreamsTags).Text(),
	}
}

func (b *builder) streamsGroups() StreamsGroups {
	b.checkGroupBounds(streamsSessionKeys, streamsHeartbeatKeys, streamsAssignmentKeys, standbyKeys)
	return b.values.StreamsGroups()
}
