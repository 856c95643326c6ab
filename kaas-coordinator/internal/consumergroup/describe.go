package consumergroup

import (
	"slices"

	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
)

// Describe returns the group as it is. Deleted topics are left out of the assignments.
func (m *Machine) Describe(snapshot consumer.Topics) consumer.Description {
	d := consumer.Description{
		State: m.State(), Epoch: m.header.Epoch, AssignmentEpoch: m.header.AssignmentEpoch, Assignor: m.preferredAssignor(),
	}
	for _, id := range m.members.Names() {
		member := m.members.Rows[id]
		d.Members = append(d.Members, consumer.MemberDescription{
			MemberID: id, InstanceID: member.InstanceID, RackID: member.RackID, Epoch: member.Epoch,
			ClientID: member.ClientID, ClientHost: member.ClientHost,
			Topics: member.Topics, Regex: member.Regex, Classic: member.Classic != nil,
			Assignment: m.named(snapshot, slices.Concat(member.Assigned, member.Revoking).sorted()),
			Target:     m.named(snapshot, grantsOf(member.target, 0)),
		})
	}
	return d
}
