package consumer

import (
	"iter"
	"time"

	"github.com/google/uuid"
)

// Config holds the broker's settings for the protocol. Zero values mean Kafka's defaults.
type Config struct {
	// MaxSize bounds the members of a group [group.consumer.max.size].
	MaxSize int
	// Assignors lists those that members may ask for, of "uniform" and "range". The first is the
	// default [group.consumer.assignors].
	Assignors []string
	// DisableUpgrade and DisableDowngrade forbid converting a group with members from and to the
	// classic protocol [group.consumer.migration.policy]. With both set, classic members cannot
	// join a consumer group.
	DisableUpgrade, DisableDowngrade bool
	// RegexRefreshInterval is how often a regular expression is resolved although neither topics
	// nor ACLs are known to have changed [group.consumer.regex.refresh.interval.ms].
	RegexRefreshInterval time.Duration
	// Settings returns the current settings of a group. It is called under a slot's lock and must
	// not block.
	Settings func(group string) Settings
	// Topics returns the topics that this process knows now. It is called under a slot's lock and
	// must not block. nil: there are none.
	Topics func() Topics
	// Racks returns the racks of the partitions' leaders, with which the uniform assignor prefers
	// partitions in a member's own rack. It is called under a slot's lock and must not block. If it is
	// nil or returns nil, racks are ignored.
	Racks func() *Racks
}

// Settings are those that each group may override.
type Settings struct {
	SessionTimeout    time.Duration // [consumer.session.timeout.ms]; 0 means 45 s
	HeartbeatInterval time.Duration // [consumer.heartbeat.interval.ms]; 0 means 5 s
	// AssignmentInterval is the least time between two target assignments
	// [consumer.assignment.interval.ms].
	AssignmentInterval time.Duration
}

// Topics is an immutable snapshot of the cluster's topics. Snapshots are compared with == to detect
// changes, so implement it with a pointer. A snapshot may be behind those of other processes, but
// never behind an earlier one of this process.
type Topics interface {
	// Lookup returns the id and the partition count of a topic.
	Lookup(name string) (id uuid.UUID, partitions int32, found bool)
	// Name returns the name of a topic.
	Name(id uuid.UUID) (name string, found bool)
	// Names yields the names of all topics.
	Names() iter.Seq[string]
}
