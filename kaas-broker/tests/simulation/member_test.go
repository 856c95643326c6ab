package simulation

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"regexp"
	"slices"
	"time"
)

// subscription is topic names, a regular expression, or both.
type subscription struct {
	names []string
	regex string
}

func (s subscription) has(topic string) bool {
	return slices.Contains(s.names, topic) || (s.regex != "" && regexp.MustCompile("^(?:"+s.regex+")$").MatchString(topic))
}

// rebalancer is the part of a member that depends on its protocol.
type rebalancer interface {
	// step takes one turn of the protocol, and returns the time until the next.
	step() time.Duration
	// leave tries once to leave the group, and reports whether the coordinator has confirmed it.
	leave() bool
}

// member is one run of a consumer, from its start until it leaves or vanishes.
type member struct {
	membership
	group    *group
	name     string  // for the judge
	id       string  // for the coordinator
	instance *string // nil unless it is static
	conn     *connection
	random   *rand.Rand
}

// backoff is the time between a failed request and the next.
const backoff = 200 * time.Millisecond

// misbehaves is true once in so many calls, and never when all is quiet.
func (m *member) misbehaves(once int) bool { return m.group.churns() && m.random.IntN(once) == 0 }

func (m *member) notef(format string, arguments ...any) {
	m.group.run.cluster.Notef("%s: %s", m.name, fmt.Sprintf(format, arguments...))
}

func (m *member) errorf(format string, arguments ...any) {
	m.notef("FAILED: "+format, arguments...)
	m.group.run.t.Errorf("%s: %s", m.name, fmt.Sprintf(format, arguments...))
}

// own tells the judge what the member consumes from now on.
func (m *member) own(epoch int32, owned partitionSet) {
	if epoch != m.epoch || !maps.Equal(owned, m.owned) {
		m.notef("has %v at epoch %d", owned, epoch)
		m.group.assignments.Add(1)
	}
	m.epoch, m.owned = epoch, owned
	m.group.owners.update(m.name, m.membership)
}

// work commits an offset of one of the member's partitions, or compares the group's offsets.
func (m *member) work() {
	switch indexes := m.owned.byTopic()[m.group.run.steadyID]; {
	case len(indexes) > 0 && m.random.IntN(3) == 0:
		index := indexes[m.random.IntN(len(indexes))]
		// If another member owns the partition, this one was removed and does not know it yet.
		m.commit(m.epoch, index, m.group.owners.ownedByOther(m.name, topicPartition{m.group.run.steadyID, index}))
	case m.random.IntN(8) == 0:
		m.group.offsets.compare(m.conn)
	}
}

// commitAsZombie commits a partition that the member has lost, with the epoch at which it had it.
func (m *member) commitAsZombie(epoch int32, lost partitionSet) {
	if indexes := lost.byTopic()[m.group.run.steadyID]; len(indexes) > 0 {
		m.commit(epoch, indexes[0], true)
	}
}

// end leaves the group, or vanishes as a process does that is cut off and goes on consuming.
func (m *member) end(protocol rebalancer) {
	defer m.conn.close()
	if m.misbehaves(5) {
		m.notef("vanishes")
		m.vanished = true
		if m.instance != nil && m.group.classic > 0 {
			m.lease = time.Time{} // if it or its successor is classic, the successor replaces it at once
		}
		m.group.owners.update(m.name, m.membership)
		return
	}
	m.notef("leaves")
	m.group.owners.remove(m.name)
	if m.conn.open() && protocol.leave() {
		m.commitAsZombie(m.epoch, m.owned)
	}
}
