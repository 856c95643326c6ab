package streamsgroup

import (
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/groupstate"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/topology"
	"github.com/kaas-rs/kaas/kaas-coordinator/streams"
)

// refreshTopics brings the stored topics up to date with a snapshot, and reports whether they have
// changed. It takes all of the snapshot or nothing: a mixture of old and new counts could look
// incorrectly partitioned, which ends the application.
func (m *Machine) refreshTopics(snapshot consumer.Topics) (changed bool) {
	if snapshot == m.snapshot {
		return false
	}
	m.snapshot = snapshot
	if !m.topics.Verify(snapshot) {
		return false
	}
	for _, name := range m.layout.topics {
		changed = m.topics.Refresh(name, snapshot) || changed
	}
	return changed
}

// resolve derives the tasks from the stored topics, so that a failover cannot change them. With an
// error the group is not ready.
func (m *Machine) resolve(env Env) error {
	plan, err := topology.Resolve(m.layout.declared, m.partitions)
	if err != nil {
		plan = topology.Plan{Status: &streams.Status{Code: streams.IncorrectlyPartitionedTopics, Detail: err.Error()}}
	}
	m.plan, m.tasks = plan, 0
	if !m.isReady() {
		m.notReadySince = groupstate.Earlier(m.notReadySince, env.Now)
		return err
	}
	m.notReadySince = time.Time{}
	for _, count := range plan.Tasks {
		m.tasks += int(count)
	}
	return nil
}

func (m *Machine) partitions(topic string) int32 { return valueOf(m.topics.Rows[topic]).Partitions }

func (m *Machine) isReady() bool { return m.plan.Status == nil }

// NotReady returns why and for how long the group has been in that state; nil in another state.
func (m *Machine) NotReady(now time.Time) (*streams.Status, time.Duration) {
	if m.Size() == 0 || m.isReady() {
		return nil, 0
	}
	return new(*m.plan.Status), now.Sub(m.notReadySince)
}

// Unconfirmed returns the stored topics that no snapshot of this process has shown.
func (m *Machine) Unconfirmed() []uuid.UUID { return m.topics.Unconfirmed() }

// TopicsDeleted lets the next heartbeat drop topics that are deleted for good. It is no event.
func (m *Machine) TopicsDeleted(ids []uuid.UUID) {
	m.topics.ConfirmDeleted(ids)
	m.snapshot = nil
}
