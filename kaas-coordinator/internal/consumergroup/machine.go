package consumergroup

import (
	"maps"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
	"github.com/kaas-rs/kaas/kaas-coordinator/group"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/groupstate"
)

// firstEpoch is the epoch of a new group. It is above 0, with which members join.
const firstEpoch = 1

// Config is what a group needs to know of the broker's settings.
type Config struct {
	consumer.Config // with defaults filled in
	// MaxClassicSize bounds the members of a group that is converted to the classic protocol.
	MaxClassicSize int
}

// Env is the world outside the group at the time of an event.
type Env struct {
	Now      time.Time // for timeouts
	Wall     time.Time // for what is stored
	Topics   consumer.Topics
	Racks    *consumer.Racks // nil: racks are ignored
	Settings consumer.Settings
}

// Machine is one group.
type Machine struct {
	id     string
	config Config

	header  header
	members groupstate.Table[member]
	topics  groupstate.Topics       // the subscribed topics that exist, by name
	matches groupstate.Table[match] // by profile.pattern
	index
	groupstate.Timeouts

	// The rest is not stored.
	assignedAt time.Time            // when the target assignment was computed
	snapshot   consumer.Topics      // that topics was last compared with
	racks      *consumer.Racks      // that the assignor last ran with; nil makes a trial due
	nextTrial  time.Time            // see followRacks
	freshness  map[string]freshness // of matches
	event      event
	saved      checkpoint
}

// header is the group's own record.
type header struct {
	Epoch           int32 `json:"epoch"`
	AssignmentEpoch int32 `json:"assignment_epoch"`
	EmptySince      int64 `json:"empty_since,omitempty"` // ms since 1970 when the last member left
}

// event is what the current event has decided so far.
type event struct {
	reason    string // why the group epoch rises; empty if it does not
	downgrade bool
}

// checkpoint is what Rollback restores beside the tables. It is zero until the group is stored.
type checkpoint struct {
	header     header
	assignedAt time.Time
	deadline   time.Time
	racks      *consumer.Racks
	bytes      int
}

// New returns an empty group that is not stored yet.
func New(id string, c Config) *Machine {
	m := &Machine{
		id: id, config: c, header: header{Epoch: firstEpoch, AssignmentEpoch: firstEpoch},
		index: newIndex(id), freshness: map[string]freshness{},
	}
	m.members, m.matches = groupstate.NewTable(m.indexMember), groupstate.NewTable(m.indexMatch)
	m.topics.Table = groupstate.NewTable(m.indexTopic)
	return m
}

// Commit ends an event whose changes were appended.
func (m *Machine) Commit() {
	m.members.Commit()
	m.topics.Commit()
	m.matches.Commit()
	m.event = event{}
	if m.Size() == 0 {
		m.Timeouts, m.snapshot, m.racks = groupstate.Timeouts{}, nil, nil // an idle group must not pin an old snapshot
	}
	m.saved = checkpoint{header: m.header, assignedAt: m.assignedAt, deadline: m.Deadline(), racks: m.racks, bytes: m.bytes}
}

// Rollback undoes an event. Sessions that it has extended stay extended: the member is alive.
func (m *Machine) Rollback() {
	m.members.Rollback()
	m.topics.Rollback()
	m.matches.Rollback()
	if m.event.reason == reasonRacks {
		m.nextTrial = m.nextTrial.Add(rackRetryBackoff)
	}
	m.racks = m.saved.racks
	m.header, m.assignedAt, m.snapshot, m.event = m.saved.header, m.saved.assignedAt, nil, event{}
	m.Watch(m.saved.deadline)
}

// Size returns the number of members.
func (m *Machine) Size() int { return len(m.members.Rows) }

// ClassicSize returns the number of members that use the classic protocol.
func (m *Machine) ClassicSize() int { return m.classicMembers }

// Epoch returns the group epoch.
func (m *Machine) Epoch() int32 { return m.header.Epoch }

// Reason says why the current event raises the group epoch; empty if it does not.
func (m *Machine) Reason() string { return m.event.reason }

// EmptySince returns when the last member left. It means nothing while there are members.
func (m *Machine) EmptySince() time.Time { return time.UnixMilli(m.header.EmptySince) }

// Subscribes reports whether a member subscribes to the topic, by name or by regular expression.
func (m *Machine) Subscribes(topic string) bool { return m.subscribed[topic] > 0 }

// Subscribed returns the topics for which Subscribes is true, in no order.
func (m *Machine) Subscribed() []string { return slices.Collect(maps.Keys(m.subscribed)) }

// State returns the group's state. It visits every member.
func (m *Machine) State() group.State {
	switch {
	case m.Size() == 0:
		return group.Empty
	case m.header.Epoch > m.header.AssignmentEpoch:
		return group.Assigning
	}
	for _, member := range m.members.Rows {
		if !member.isReconciled(m.header.AssignmentEpoch) {
			return group.Reconciling
		}
	}
	return group.Stable
}

// invalidate notes that the target assignment is out of date. The first reason counts.
func (m *Machine) invalidate(reason string) {
	if m.event.reason == "" {
		m.event.reason = reason
	}
}

// advance raises the group epoch if the event or a change of topics has invalidated the target
// assignment. An event calls it once.
func (m *Machine) advance(env Env) {
	m.dropUnusedMatches()
	if m.event.reason != "" || env.Topics != m.snapshot {
		m.refreshTopics(env.Topics)
	}
	if m.event.reason != "" {
		m.header.Epoch++
	}
}
