package streamsgroup

import (
	"cmp"
	"maps"
	"slices"

	"github.com/kaas-rs/kaas/kaas-coordinator/streams"
)

// endpoints tells interactive queries where each input partition is, in one row for each host.
//
// A client hashes keys over the active partitions of these rows, so a missing one sends keys to
// wrong partitions (KAFKA-20887, KAFKA-20782). A task that is assigned to no member is therefore
// listed under its target. While one has no target either, the result is nil.
func (m *Machine) endpoints() []streams.EndpointPartitions {
	rows := []streams.EndpointPartitions{}
	if !m.hasEndpoints() {
		return rows
	}
	byHost, placed := map[streams.Endpoint]grants{}, make(map[task]bool, m.tasks)
	place := func(host *streams.Endpoint, g grant) {
		if !m.isPlanned(g.task) || (g.isActive() && placed[g.task]) {
			return
		}
		if g.isActive() {
			placed[g.task] = true
		}
		if host != nil {
			byHost[*host] = append(byHost[*host], g)
		}
	}
	for _, member := range m.members.Rows {
		if host := member.Endpoint; host != nil && byHost[*host] == nil {
			byHost[*host] = grants{}
		}
		for _, g := range member.Assigned {
			place(member.Endpoint, g)
		}
	}
	for _, member := range m.members.Rows {
		for _, g := range member.target {
			if g.isActive() {
				place(member.Endpoint, g)
			}
		}
	}
	if len(placed) < m.tasks {
		return nil
	}
	for _, host := range slices.SortedFunc(maps.Keys(byHost), compareEndpoints) {
		a := m.layout.assignment(byHost[host].sorted())
		rows = append(rows, streams.EndpointPartitions{Endpoint: host, Active: m.inputsOf(a.Active), Standby: m.inputsOf(a.Standby)})
	}
	return rows
}

func compareEndpoints(a, b streams.Endpoint) int {
	return cmp.Or(cmp.Compare(a.Host, b.Host), cmp.Compare(a.Port, b.Port))
}

func (m *Machine) isPlanned(t task) bool {
	return m.isReady() && t.partition < m.plan.Tasks[m.layout.subtopologies[t.subtopology].ID]
}

func (m *Machine) hasEndpoints() bool {
	for _, member := range m.members.Rows {
		if member.Endpoint != nil {
			return true
		}
	}
	return false
}

// advanceEndpoints ends each event. It raises the endpoint epoch if the rows may have changed.
func (m *Machine) advanceEndpoints() {
	changed := len(m.topics.Before) > 0 && m.hasEndpoints()
	for id, old := range m.members.Before {
		changed = changed || !equalRows(old, m.members.Rows[id])
	}
	if changed {
		m.header.EndpointEpoch++
	}
}

// equalRows compares what two versions of a member add to the rows. Either may be nil.
func equalRows(a, b *member) bool {
	inA, inB := a != nil && a.Endpoint != nil, b != nil && b.Endpoint != nil
	if !inA || !inB {
		return inA == inB
	}
	return *a.Endpoint == *b.Endpoint && a.Assigned.equalRoles(b.Assigned) && slices.Equal(a.target, b.target)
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
