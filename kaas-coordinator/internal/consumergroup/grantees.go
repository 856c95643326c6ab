package consumergroup

import (
	"slices"

	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/pattern"
)

// Grantees lists the members that have partitions of a topic with this name. A deleted topic's name
// is unknown, so the member's subscription decides for its partitions.
func (m *Machine) Grantees(snapshot consumer.Topics, topic string) []string {
	var ids []string
	for _, id := range m.members.Names() {
		member := m.members.Rows[id]
		if slices.ContainsFunc(slices.Concat(member.Assigned, member.Revoking).sorted().byTopic(), func(t consumer.TopicPartitions) bool {
			if name, exists := m.nameOf(snapshot, t.TopicID); exists {
				return name == topic
			}
			return member.covers(topic)
		}) {
			ids = append(ids, id)
		}
	}
	return ids
}

// covers reports whether the subscription includes a name. It evaluates the regular expression,
// because the stored match has only topics that exist.
func (p *profile) covers(topic string) bool {
	if _, named := slices.BinarySearch(p.Topics, topic); named || p.Regex == "" {
		return named
	}
	matches, err := pattern.WholeName(p.Regex)
	return err != nil || matches(topic)
}
