package share

import "time"

// Config holds the broker's settings for the members of share groups. Zero values mean Kafka's
// defaults.
type Config struct {
	// MaxSize bounds the members of a group [group.share.max.size].
	MaxSize int
	// Settings returns the current settings of a group. It is called under a slot's lock and must
	// not block.
	Settings func(group string) Settings
}

// Settings are those that each group may override.
type Settings struct {
	SessionTimeout    time.Duration // [share.session.timeout.ms]; 0 means 45 s
	HeartbeatInterval time.Duration // [share.heartbeat.interval.ms]; 0 means 5 s
}

// Heartbeat is a ShareGroupHeartbeat request. A nil field means "unchanged".
type Heartbeat struct {
	MemberID   string
	Epoch      int32 // 0 joins the group, and -1 leaves it
	RackID     *string
	ClientID   string
	ClientHost string
	Topics     []string
}
