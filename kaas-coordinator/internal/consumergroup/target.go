package consumergroup

import (
	"crypto/sha256"
	"maps"
	"slices"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/assignor"
)

// assign computes the target assignment for the group epoch, unless that was done or the last one
// is younger than the assignment interval. Many members that join together then cost one run.
func (m *Machine) assign(env Env) {
	if env.Now.Before(m.assignedAt.Add(env.Settings.AssignmentInterval)) {
		return
	}
	if m.header.AssignmentEpoch >= m.header.Epoch {
		m.followRacks(env)
		return
	}
	members, targets := m.runAssignor(env.Racks)
	m.setTargets(env, members, targets)
}

func (m *Machine) runAssignor(racks *consumer.Racks) ([]assignor.Member, []assignor.Assignment) {
	partitions := make(map[uuid.UUID]int32, len(m.topics.Rows))
	for _, t := range m.topics.Rows {
		partitions[t.ID] = t.Partitions
	}
	members := m.assignorMembers()
	run, found := assignor.ByName(m.preferredAssignor())
	if !found {
		run = assignor.Uniform
	}
	if m.usesRacks(racks) {
		run = assignor.UniformInRacks(racks)
	}
	return members, run(members, partitions)
}

func (m *Machine) setTargets(env Env, members []assignor.Member, targets []assignor.Assignment) {
	for i, target := range targets {
		if current := m.members.Rows[members[i].ID]; !equalTargets(current.target, target) {
			changed := *current
			changed.target = target
			m.members.Put(changed.id, &changed)
		}
	}
	m.header.AssignmentEpoch, m.assignedAt, m.racks = m.header.Epoch, env.Now, nil
	if m.usesRacks(env.Racks) { // other groups must not pin an old snapshot
		m.racks = env.Racks
	}
}

// assignorMembers resolves each distinct subscription once: most groups have only one.
func (m *Machine) assignorMembers() []assignor.Member {
	members := make([]assignor.Member, 0, m.Size())
	resolved := map[[sha256.Size]byte][]uuid.UUID{}
	for _, id := range m.members.Names() {
		member := m.members.Rows[id]
		topics, found := resolved[member.digest]
		if !found {
			topics = m.topicIDs(member.profile)
			resolved[member.digest] = topics
		}
		members = append(members, assignor.Member{
			ID: id, InstanceID: member.InstanceID, Rack: textOf(member.RackID), Topics: topics, Current: member.target,
		})
	}
	return members
}

func (m *Machine) topicIDs(p *profile) []uuid.UUID {
	var ids []uuid.UUID
	for _, name := range slices.Concat(p.Topics, m.matched(p)) {
		if t := m.topics.Rows[name]; t != nil {
			ids = append(ids, t.ID)
		}
	}
	slices.SortFunc(ids, compareIDs)
	return slices.Compact(ids)
}

// preferredAssignor is the one that most members ask for. The configured order breaks ties.
func (m *Machine) preferredAssignor() string {
	preferred := m.config.Assignors[0]
	for _, name := range m.config.Assignors {
		if m.assignors[name] > m.assignors[preferred] {
			preferred = name
		}
	}
	return preferred
}

func equalTargets(a, b assignor.Assignment) bool { return maps.EqualFunc(a, b, slices.Equal) }
