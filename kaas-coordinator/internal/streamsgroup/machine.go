package streamsgroup

import (
	"time"

	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
	"github.com/kaas-rs/kaas/kaas-coordinator/group"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/groupstate"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/topology"
	"github.com/kaas-rs/kaas/kaas-coordinator/streams"
)

// firstEpoch is the epoch of a new group. It is above 0, with which members join.
const firstEpoch = 1

// Env is the world outside the group at the time of an event.
type Env struct {
	Now      time.Time // for timeouts
	Wall     time.Time // for what is stored
	Topics   consumer.Topics
	Settings streams.Settings
	MaxSize  int
}

// Machine is one group.
type Machine struct {
	id string
	groupFields
	members groupstate.Table[member]
	topics  groupstate.Topics // those of the topology that exist
	index
	groupstate.Timeouts

	snapshot   consumer.Topics // that topics was last compared with
	shutdownBy string          // the member that has asked the application to stop
	reason     string          // why the current event raises the group epoch
	saved      checkpoint
}

// groupFields are those that an event changes outside of the tables.
type groupFields struct {
	header header
	layout *layout // nil before the first join

	// The rest is not stored.
	plan          topology.Plan // of layout and topics
	tasks         int           // of plan
	notReadySince time.Time
	assignedAt    time.Time // when the target assignment was computed
	delayedUntil  time.Time // the end of the initial delay; zero once the target is computed
	targetLost    bool      // a repair has lost records of the target assignment
}

// header is the group's own record.
type header struct {
	Epoch           int32 `json:"epoch"`
	AssignmentEpoch int32 `json:"assignment_epoch"`
	EndpointEpoch   int32 `json:"endpoint_epoch,omitempty"`
	EmptySince      int64 `json:"empty_since,omitempty"` // ms since 1970 when the last member left
	// The settings of Epoch.
	Standbys      int    `json:"standbys,omitempty"`
	RackAwareTags string `json:"rack_aware_tags,omitempty"`
}

// checkpoint is the group before the current event. It is zero until the group is stored.
type checkpoint struct {
	groupFields
	deadline time.Time
	bytes    int
}

// New returns a group whose first event must be a join. If that fails, the group is discarded.
func New(id string) *Machine {
	m := &Machine{id: id, index: newIndex(id)}
	m.header = header{Epoch: firstEpoch, AssignmentEpoch: firstEpoch}
	m.members, m.topics.Table = groupstate.NewTable(m.indexMember), groupstate.NewTable[groupstate.Topic](nil)
	return m
}

// Commit ends an event whose changes were appended.
func (m *Machine) Commit() {
	m.members.Commit()
	m.topics.Commit()
	m.reason = ""
	if m.Size() == 0 {
		m.Timeouts, m.snapshot = groupstate.Timeouts{}, nil // an idle group must not pin an old snapshot
	}
	m.saved = checkpoint{groupFields: m.groupFields, deadline: m.Deadline(), bytes: m.bytes()}
}

// Rollback undoes an event. Extended sessions and a request to shut down stay.
func (m *Machine) Rollback() {
	m.members.Rollback()
	m.topics.Rollback()
	m.groupFields, m.snapshot, m.reason = m.saved.groupFields, nil, ""
	m.Watch(m.saved.deadline)
}

// Size returns the number of members.
func (m *Machine) Size() int { return len(m.members.Rows) }

// Epoch returns the group epoch.
func (m *Machine) Epoch() int32 { return m.header.Epoch }

// Reason says why the current event raises the group epoch; empty if it does not.
func (m *Machine) Reason() string { return m.reason }

// EmptySince returns when the last member left. It means nothing while there are members.
func (m *Machine) EmptySince() time.Time { return time.UnixMilli(m.header.EmptySince) }

// State returns the group's state. It visits every member.
func (m *Machine) State() group.State {
	switch {
	case m.Size() == 0:
		return group.Empty
	case !m.isReady():
		return group.NotReady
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

// invalidate raises the group epoch, once in an event.
func (m *Machine) invalidate(reason string) {
	if m.reason == "" {
		m.reason = reason
		m.header.Epoch++
	}
}
