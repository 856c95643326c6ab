package consumergroup

import (
	"slices"

	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
)

// Holders lists the members that have partitions of a topic with this name, or of a deleted topic,
// whose name is unknown.
func (m *Machine) Holders(snapshot consumer.Topics, topic string) []string {
	var ids []string
	for _, id := range m.members.Names() {
		member := m.members.Rows[id]
		if slices.ContainsFunc(slices.Concat(member.Assigned, member.Revoking).sorted().byTopic(), func(t consumer.TopicPartitions) bool {
			name, exists := m.nameOf(snapshot, t.TopicID)
			return !exists || name == topic
		}) {
			ids = append(ids, id)
		}
	}
	return ids
}
