package streamsgroup

import (
	"slices"

	"github.com/kaas-rs/kaas/kaas-coordinator/group"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/consumergroup"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/topology"
	"github.com/kaas-rs/kaas/kaas-coordinator/streams"
)

// Limits that Kafka does not have, or has only through the size of a record batch.
const (
	maxIDBytes  = 1024                  // of a process id or an endpoint's host
	maxTagBytes = 64 << 10              // of a member's client tags
	maxReported = 2 * topology.MaxTasks // entries in one list of a heartbeat
	// maxGroupBytes bounds the topology and members of a group, and with them its largest batch.
	maxGroupBytes = 64 << 20
)

// About what things take in memory beside their texts, in bytes.
const (
	memberOverhead      = 512
	subtopologyOverhead = 256
	topicOverhead       = 96
	taskOverhead        = 96
	entryOverhead       = 32
)

// MemoryBytes returns what the group counts in the group.Room.
func (m *Machine) MemoryBytes() int64 {
	copies := min(1+m.header.Standbys, len(m.processes))
	return int64(m.bytes() + m.tasks*copies*taskOverhead)
}

// HasGrown reports whether the current event adds to the members or the topology. Other events must
// not be refused for lack of memory.
func (m *Machine) HasGrown() bool { return m.bytes() > m.saved.bytes }

func (m *Machine) bytes() int { return m.memberBytes + m.topologyBytes() }

// topologyBytes includes the keys of topics that do not exist yet, so that their rows will fit.
func (m *Machine) topologyBytes() int { return m.layout.bytes + len(m.layout.topics)*m.keyBytes }

// checkBytes refuses an event that has grown the group past its limit.
func (m *Machine) checkBytes() error {
	if m.bytes() > maxGroupBytes && m.HasGrown() {
		return consumergroup.Refuse(group.ErrGroupMaxSize, "The members and topology of the group would take more than %d MiB.", maxGroupBytes>>20)
	}
	return nil
}

func (m *member) size() int {
	return memberOverhead + len(valueOf(m.InstanceID)) + len(valueOf(m.RackID)) + len(m.ClientID) + len(m.ClientHost) +
		len(m.ProcessID) + len(valueOf(m.Endpoint).Host) + sizeOfPairs(m.ClientTags) + m.offsets.bytes + m.endOffsets.bytes
}

func sizeOfSubtopology(s *streams.Subtopology) int {
	size := subtopologyOverhead + len(s.ID)
	for _, name := range slices.Concat(s.SourceTopics, s.RepartitionSinks) {
		size += topicOverhead + len(name)
	}
	for _, t := range slices.Concat(s.RepartitionSources, s.Changelogs) {
		size += topicOverhead + len(t.Name) + sizeOfPairs(t.Configs)
	}
	for _, c := range s.CopartitionGroups {
		size += 2 * (entryOverhead + len(c.SourceTopics) + len(c.RepartitionSources))
	}
	return size
}

func sizeOfPairs(pairs []streams.KeyValue) (size int) {
	for _, p := range pairs {
		size += entryOverhead + len(p.Key) + len(p.Value)
	}
	return size
}
