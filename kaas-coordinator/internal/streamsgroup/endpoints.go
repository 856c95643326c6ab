package streamsgroup

import (
	"slices"

	"github.com/kaas-rs/kaas/kaas-coordinator/streams"
)

// endpoints tells interactive queries where each input partition is. It is never nil.
func (m *Machine) endpoints() []streams.EndpointPartitions {
	all := []streams.EndpointPartitions{}
	for _, id := range m.members.Names() {
		if member := m.members.Rows[id]; member.Endpoint != nil {
			a := m.layout.assignment(member.Assigned)
			all = append(all, streams.EndpointPartitions{Endpoint: *member.Endpoint, Active: m.inputsOf(a.Active), Standby: m.inputsOf(a.Standby)})
		}
	}
	return all
}

// inputsOf returns the partitions that tasks consume. A smaller source lacks the last ones.
func (m *Machine) inputsOf(list []streams.Tasks) (inputs []streams.TopicPartitions) {
	for _, tasks := range list {
		for _, topic := range m.layout.subtopologies[m.layout.number(tasks.Subtopology)].inputs {
			if count, _ := slices.BinarySearch(tasks.Partitions, m.partitions(topic)); count > 0 {
				inputs = append(inputs, streams.TopicPartitions{Topic: topic, Partitions: tasks.Partitions[:count:count]})
			}
		}
	}
	return inputs
}
