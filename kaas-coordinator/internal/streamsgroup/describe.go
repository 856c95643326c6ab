package streamsgroup

import (
	"slices"
	"strings"
	"time"

	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
	"github.com/kaas-rs/kaas/kaas-coordinator/streams"
)

// Describe returns the group as it is.
func (m *Machine) Describe() streams.Description {
	d := streams.Description{State: m.State(), Epoch: m.header.Epoch, AssignmentEpoch: m.header.AssignmentEpoch, Members: m.DescribeMembers()}
	d.Topology.Epoch = m.layout.declared.Epoch
	for _, s := range m.layout.subtopologies {
		d.Topology.Subtopologies = append(d.Topology.Subtopologies, streams.Subtopology{
			ID: s.ID, SourceTopics: sortedSet(slices.Clone(s.SourceTopics)), RepartitionSinks: sortedSet(slices.Clone(s.RepartitionSinks)),
			RepartitionSources: m.describeTopics(s.RepartitionSources), Changelogs: m.describeTopics(s.Changelogs),
		})
	}
	return d
}

func (m *Machine) describeTopics(declared []streams.InternalTopic) []streams.InternalTopic {
	topics := slices.Clone(declared)
	slices.SortFunc(topics, func(a, b streams.InternalTopic) int { return strings.Compare(a.Name, b.Name) })
	if m.isReady() {
		for i := range topics {
			topics[i].Partitions = m.partitions(topics[i].Name)
		}
	}
	return topics
}

// DescribeMembers is sorted by id. As in Kafka, it omits tasks that are being revoked.
func (m *Machine) DescribeMembers() []streams.MemberDescription {
	members := make([]streams.MemberDescription, 0, m.Size())
	for _, id := range m.members.Names() {
		member := m.members.Rows[id]
		members = append(members, streams.MemberDescription{
			MemberID: id, Epoch: member.Epoch, InstanceID: member.InstanceID, RackID: member.RackID,
			ClientID: member.ClientID, ClientHost: member.ClientHost, TopologyEpoch: member.TopologyEpoch,
			ProcessID: member.ProcessID, Endpoint: member.Endpoint, ClientTags: member.ClientTags,
			TaskOffsets: member.offsets.sorted, TaskEndOffsets: member.endOffsets.sorted,
			Assignment: m.layout.assignment(member.Assigned), Target: m.layout.assignment(member.target),
		})
	}
	return members
}

// Summary takes constant time, and leaves out the members.
func (m *Machine) Summary(now time.Time) streams.Summary {
	s := streams.Summary{Tasks: m.tasks, Processes: len(m.processes)}
	s.NotReady, s.NotReadyFor = m.NotReady(now)
	return s
}

// AsConsumers shows described members as consumers of the inputs of their active tasks.
func (m *Machine) AsConsumers(members []streams.MemberDescription) consumer.Description {
	consumed := func(a streams.Assignment) (topics []consumer.TopicPartitions) {
		for _, t := range m.inputsOf(a.Active) {
			topics = append(topics, consumer.TopicPartitions{TopicID: m.topics.Rows[t.Topic].ID, Topic: t.Topic, Partitions: t.Partitions})
		}
		return topics
	}
	d := consumer.Description{State: m.State(), Epoch: m.header.Epoch, AssignmentEpoch: m.header.AssignmentEpoch, Assignor: streams.Assignor}
	for i := range members {
		member := &members[i]
		d.Members = append(d.Members, consumer.MemberDescription{
			MemberID: member.MemberID, InstanceID: member.InstanceID, RackID: member.RackID, Epoch: member.Epoch,
			ClientID: member.ClientID, ClientHost: member.ClientHost, Topics: m.layout.inputs,
			Assignment: consumed(member.Assignment), Target: consumed(member.Target),
		})
	}
	return d
}
