package consumergroup

import (
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
)

const reasonRacks = "leaders changed their racks"

// rackRetryBackoff follows a rebalance for racks that could not be stored. The group works without
// it, so it must not fail every heartbeat while a volume is full.
const rackRetryBackoff = time.Minute

// usesRacks reports whether the group's assignor considers racks.
func (m *Machine) usesRacks(racks *consumer.Racks) bool {
	return racks != nil && m.preferredAssignor() == "uniform" &&
		slices.ContainsFunc(racks.Names, func(name string) bool { return m.memberRacks[name] > 0 })
}

// followRacks runs the assignor on trial after the racks of leaders or members have changed. It
// raises the group epoch only if more partitions become local.
func (m *Machine) followRacks(env Env) {
	if env.Racks == m.racks || !m.usesRacks(env.Racks) || !env.Racks.Stable || env.Now.Before(m.nextTrial) {
		return
	}
	m.racks, m.nextTrial = env.Racks, env.Now.Add(env.Settings.AssignmentInterval)
	before, remote := m.Locality(env.Racks)
	if remote == 0 {
		return
	}
	members, targets := m.runAssignor(env.Racks)
	after := 0
	for i, target := range targets {
		after += target.Local(env.Racks, members[i].Rack)
	}
	if after > before {
		m.invalidate(reasonRacks)
		m.header.Epoch++
		m.setTargets(env, members, targets)
	}
}

// Locality counts the partitions of the target assignment whose leader is in their member's rack,
// and the others. Both are 0 unless the group's assignor considers racks.
func (m *Machine) Locality(racks *consumer.Racks) (local, remote int) {
	if !m.usesRacks(racks) {
		return 0, 0
	}
	all := 0
	for _, member := range m.members.Rows {
		local += member.target.Local(racks, textOf(member.RackID))
		all += member.target.Size()
	}
	return local, all - local
}
