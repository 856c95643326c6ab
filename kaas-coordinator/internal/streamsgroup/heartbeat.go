package streamsgroup

import (
	"cmp"
	"strings"
	"time"

	"github.com/kaas-rs/kaas/kaas-coordinator/internal/topology"
	"github.com/kaas-rs/kaas/kaas-coordinator/streams"
)

// Heartbeat is a StreamsGroupHeartbeat request. One that changes nothing takes time only for the
// tasks that it reports.
func (m *Machine) Heartbeat(env Env, r *Request) (streams.HeartbeatResult, error) {
	if r.Epoch < 0 {
		return streams.HeartbeatResult{MemberID: r.MemberID, Epoch: r.Epoch}, m.leave(env, r)
	}
	if r.joins() && m.Size() == 0 {
		if err := m.begin(env, r); err != nil {
			return streams.HeartbeatResult{}, err
		}
	}
	owned := m.layout.owned(&r.Heartbeat)
	before, err := m.admit(env, r, owned)
	if err == nil {
		err = m.update(env, r, before)
	}
	if err != nil {
		return streams.HeartbeatResult{}, err
	}
	delay := m.assign(env)
	after := m.reconcile(env, before, owned)
	m.extendSession(env, after)
	m.noteShutdown(r)

	result := streams.HeartbeatResult{
		MemberID: after.id, Epoch: after.Epoch, Interval: env.Settings.HeartbeatInterval,
		TaskOffsetInterval: env.Settings.TaskOffsetInterval, AcceptableRecoveryLag: env.Settings.AcceptableRecoveryLag,
		Statuses: m.statuses(env, after, delay), MissingTopics: m.plan.Missing,
	}
	changed := before.progress != after.progress && !before.Assigned.equalRoles(after.Assigned)
	// Clients report their tasks again after an error. Unlike Kafka, repeat an assignment that
	// differs from those: after a lost response, its tasks would run nowhere.
	if r.joins() || changed || (owned != nil && !owned.equalRoles(after.Assigned)) {
		result.Assignment = new(m.layout.assignment(after.Assigned))
	}
	m.advanceEndpoints()
	if result.EndpointEpoch = r.EndpointEpoch; r.EndpointEpoch != m.header.EndpointEpoch {
		if result.Endpoints = m.endpoints(); result.Endpoints != nil {
			result.EndpointEpoch = m.header.EndpointEpoch
		}
	}
	return result, nil
}

// begin prepares an empty group for its first member. Unlike Kafka it accepts any topology, or a
// restored backup would lock out a newer application.
func (m *Machine) begin(env Env, r *Request) error {
	if m.layout == nil || !topology.Equal(m.layout.declared, r.Topology) {
		m.layout = r.layout
	}
	if !m.delayedUntil.After(env.Now) {
		m.delayedUntil = env.Now.Add(env.Settings.InitialDelay)
	}
	m.Watch(m.delayedUntil)
	m.shutdownBy, m.notReadySince = "", time.Time{}
	// The rows are as old as the last heartbeat, and the application may have been reset since.
	for name := range m.topics.Rows {
		m.topics.Put(name, nil)
	}
	m.refreshTopics(env.Topics)
	return m.resolve(env)
}

// update takes what is new about the member, the topics and the settings.
func (m *Machine) update(env Env, r *Request, before *member) error {
	if declared := m.layout.declared; r.joins() && r.Topology.Epoch >= declared.Epoch && !topology.Equal(declared, r.Topology) {
		return invalidf("Topology updates are not supported yet.")
	}
	m.updateMember(r, before)
	if m.refreshTopics(env.Topics) {
		m.invalidate("the topics changed")
		if err := m.resolve(env); err != nil {
			return err
		}
	}
	standbys, tags := max(env.Settings.Standbys, 0), validText(strings.Join(env.Settings.RackAwareTags, ","))
	if m.header.Standbys != standbys || m.header.RackAwareTags != tags {
		m.header.Standbys, m.header.RackAwareTags = standbys, tags
		m.invalidate("the settings changed")
	}
	if m.targetLost {
		m.targetLost = false
		m.invalidate("a repair lost a part of the assignment")
	}
	return cmp.Or(m.checkTasks(before, r.Active), m.checkTasks(before, r.Standby), m.checkTasks(before, r.Warmup), m.checkBytes())
}

func (m *Machine) updateMember(r *Request, before *member) {
	p := r.update(before.profile)
	switch {
	case m.members.Rows[before.id] == nil:
		m.invalidate("member " + before.id + " joined")
	case p == before.profile && r.TaskOffsets == nil && r.TaskEndOffsets == nil:
		return
	case p != before.profile && (r.InstanceID == nil || !p.equalPlacement(before.profile)):
		m.invalidate("member " + before.id + " changed its metadata")
	}
	after := *before
	after.profile = p
	if r.TaskOffsets != nil {
		after.offsets = r.offsets
	}
	if r.TaskEndOffsets != nil {
		after.endOffsets = r.endOffsets
	}
	m.members.Put(after.id, &after)
}

// checkTasks refuses tasks outside of a ready topology. A member may still have some, if a source
// was created again with fewer partitions.
func (m *Machine) checkTasks(member *member, reported []streams.Tasks) error {
	if !m.isReady() {
		return nil
	}
	for _, tasks := range reported {
		number, count := m.layout.number(tasks.Subtopology), m.plan.Tasks[tasks.Subtopology]
		if number < 0 {
			return invalidf("Subtopology %.255s does not exist in the topology.", tasks.Subtopology)
		}
		for _, partition := range tasks.Partitions {
			if partition >= 0 && partition < count {
				continue
			}
			if _, granted := member.findGrant(task{number, partition}); !granted {
				return invalidf("Task %d for subtopology %s is invalid. Number of tasks for this subtopology: %d", partition, tasks.Subtopology, count)
			}
		}
	}
	return nil
}
