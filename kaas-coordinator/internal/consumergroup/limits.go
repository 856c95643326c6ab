package consumergroup

import "github.com/kaas-rs/kaas/kaas-coordinator/group"

// MaxGroupIDBytes is the longest group id that the classic protocol can carry.
const MaxGroupIDBytes = 1<<15 - 1

// Limits that Kafka does not have, or has only through the size of a record batch.
const (
	maxIDBytes           = 1024      // of a member id, instance id or rack
	maxTopics            = 100_000   // that a member names
	maxOwned             = 1_000_000 // topics and partitions that a heartbeat reports
	maxSubscriptionBytes = 4 << 20   // of one member's topic names or classic protocols
	maxRegexBytes        = 8 << 10
	maxRegexSize         = 10_000 // about the instructions of the compiled expression
	maxRegexes           = 100    // distinct ones in a group
	// maxGroupBytes bounds the ids and subscriptions of a group, and with them its largest batch.
	maxGroupBytes = 64 << 20
)

// About what things take in memory beside their texts, in bytes.
const (
	memberOverhead    = 512
	nameOverhead      = 16
	partitionOverhead = 64
)

// MemoryBytes returns what the group counts in the group.Room.
func (m *Machine) MemoryBytes() int64 { return int64(m.bytes + m.partitions*partitionOverhead) }

// HasGrown reports whether the current event adds to the members or subscriptions. Other events
// must not be refused for lack of memory: a group whose topic has grown could not even shrink.
func (m *Machine) HasGrown() bool { return m.bytes > m.saved.bytes }

// checkCapacity refuses a new member of a full group.
func (m *Machine) checkCapacity(memberID string) error {
	if m.Size() >= m.config.MaxSize && m.members.Rows[memberID] == nil {
		return Refuse(group.ErrGroupMaxSize, "The consumer group has reached its maximum capacity of %d members.", m.config.MaxSize)
	}
	return nil
}

// checkBytes refuses an event that has grown the group past its limit.
func (m *Machine) checkBytes() error {
	if m.bytes > maxGroupBytes && m.HasGrown() {
		return Refuse(group.ErrGroupMaxSize, "The members and subscriptions of the group would take more than %d MiB.", maxGroupBytes>>20)
	}
	return nil
}

func sizeOfNames(names []string) int {
	size := 0
	for _, name := range names {
		size += nameOverhead + len(name)
	}
	return size
}

func sizeOfProtocols(protocols []group.Protocol) int {
	size := 0
	for _, p := range protocols {
		size += 4*nameOverhead + len(p.Name) + len(p.Metadata)
	}
	return size
}
