package broker

import (
	"fmt"
	"sync/atomic"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/decompression"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/limits"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/access"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/metastore"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-coordinator/group"
)

// memberCopies is how often a member's bytes are in memory while its group is stored: in the group,
// in the response to its leader, and encoded.
const memberCopies = 3

// configCopies is the same for topics' settings, while the active controller writes the assignment.
const configCopies = 5

// metadataCopies is how many times their size the files of the policy and the assignment may take during a start.
const metadataCopies = 9

// memory applies the memory budget to what moves between brokers. Growth must leave room for the
// share of a broker that fails.
type memory struct {
	*limits.MemoryBudget

	decompression *decompression.Memory
	members       *group.Room
	// These follow the assignment, see Broker.followAssignedMemory.
	brokers, partitions, slots atomic.Int64
	users, configs             atomic.Int64           // bytes
	counted                    *catalog.Snapshot      // whose settings are in configs
	assigned                   *assignment.Assignment // whose partitions are counted
}

func newMemory() *memory {
	m := &memory{MemoryBudget: limits.NewMemoryBudget(limits.UsableMemory()), counted: &catalog.Snapshot{}}
	m.decompression = decompression.New(m.MemoryBudget)
	m.members = group.NewChangingRoom(func() int64 { return m.Limit(limits.Members) / memberCopies })
	m.Track(limits.Members, func() int64 { return m.members.Used() * memberCopies })
	m.Track(limits.Partitions, func() int64 { return m.partitions.Load() * limits.PartitionMemory })
	m.Track(limits.Users, m.users.Load)
	m.Track(limits.TopicSettings, m.configs.Load)
	return m
}

func (m *memory) countUsers(p *policy.Policy) { m.users.Store(access.MemoryOf(p)) }

func (m *memory) maxConfigBytes() int64 { return m.Limit(limits.TopicSettings) / configCopies }

func (m *memory) countConfigs(topics *catalog.Snapshot) {
	for before, after := range topics.Changes(m.counted) {
		if before != nil {
			m.configs.Add(-configCopies * metastore.ConfigBytes(before.Overrides))
		}
		if after != nil {
			m.configs.Add(configCopies * metastore.ConfigBytes(after.Overrides))
		}
	}
	m.counted = topics
}

// afterFailure is how many of the cluster's partitions, or coordinator partitions, a broker has when
// another one has failed.
func (m *memory) afterFailure(all int64) int64 {
	survivors := max(m.brokers.Load()-1, 1)
	return (all + survivors - 1) / survivors
}

func (m *memory) coordinatorLimits() coordinator.MemoryLimits {
	// The brokers' other consumers differ a little.
	const usable = 0.9
	l := coordinator.MemoryLimits{Growth: m.Limit(limits.Coordinator), Total: m.TakeoverLimit(limits.Coordinator)}
	l.SlotGrowth = l.Growth
	if m.brokers.Load() > 1 {
		l.SlotGrowth = int64(usable * float64(l.Total/m.afterFailure(m.slots.Load())))
	}
	return l
}

// checkPartitions refuses a number of partitions for the whole cluster, whose brokers it takes to be
// like this one.
func (m *memory) checkPartitions(all int) error {
	each, fit := m.afterFailure(int64(all)), m.Limit(limits.Partitions)/limits.PartitionMemory
	if each <= fit {
		return nil
	}
	return fmt.Errorf("short of memory: with %d partitions in all, a broker may have to lead %d, and its %d MiB hold %d: "+
		"raise the memory limit, or add brokers", all, each, m.Total()>>20, fit)
}

// followAssignedMemory counts fenced brokers too, so that the limits stay the same during a restart.
func (b *Broker) followAssignedMemory() {
	if current := b.cluster.Assignment(); current != b.memory.assigned {
		partitions, _ := b.cluster.Assigned()
		b.memory.assigned = current
		if before := b.memory.partitions.Swap(int64(partitions)); int64(partitions) > before {
			b.warnOfMemory("this broker's partitions", int64(partitions)*limits.PartitionMemory)
		}
	}
	b.memory.countConfigs(b.catalog.Snapshot())
	b.memory.slots.Store(int64(b.stores.Slots.Count()))
	b.memory.brokers.Store(int64(len(b.cluster.Assignment().Brokers)))
}

// warnOfMemory comes before the broker loads state without which it cannot serve, and which a larger broker
// may have stored. The estimate is too rough to refuse a start, and a process that is killed can say nothing.
func (b *Broker) warnOfMemory(state string, bytes int64) {
	if needed := bytes + limits.ProcessMemory; needed > b.memory.Total() {
		b.log.Error().Int64("needed_mib", needed>>20).Int64("limit_mib", b.memory.Total()>>20).
			Msgf("short of memory: %s need more than the limit, so this broker may be killed; raise its memory limit", state)
	}
}
