package observe

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/limits"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

const (
	// shortageMemory is for how long a shortage stays listed, so that a scrape sees a brief one.
	shortageMemory = 30 * time.Second
	// almostFull is the part of the coordinator's limits from which a warning precedes the refusals.
	almostFull = 0.8
)

// memoryUse is the memory of one consumer, named for an operator.
type memoryUse struct {
	name  string
	bytes int64
}

func (b *Broker) resourceProblems() (f findings) {
	server := b.Server.Usage()
	if time.Since(server.ShortOfCPU) < shortageMemory {
		f.addf(declare.ShortOfCPU, "this broker is short of CPU: requests wait for over a second, and %s takes most. "+
			`Give it more CPU, add brokers, or throttle the clients that "kaas clients list" shows first.`, server.BusiestAPI)
	}
	var effects []string
	for _, shortage := range []struct {
		at     time.Time
		effect string
	}{
		{server.ShortOfConnections, "new connections wait"},
		{server.ShortOfRequests, "large requests wait"},
		{b.Members.LastRefusal(), "new group members are refused"},
		{b.Groups.LastRefusal(), "new groups, offsets and transactional ids are refused"},
		{b.Memory.LastRefusal(limits.Users), "new users, ACLs, quotas and dynamic settings are refused"},
	} {
		if time.Since(shortage.at) < shortageMemory {
			effects = append(effects, shortage.effect)
		}
	}
	if len(effects) > 0 {
		largest := slices.MaxFunc(b.memoryUses(server), func(a, b memoryUse) int { return cmp.Compare(a.bytes, b.bytes) })
		f.addf(declare.ShortOfMemory, "this broker is short of memory: %s. Of its %d MiB, apart from caches, %s take most. Raise its memory limit, or reduce them.",
			strings.Join(effects, ", and "), b.Memory.Total()>>20, largest.name)
	}
	return f
}

// memoryUses leaves out the caches, which clients cannot change.
func (b *Broker) memoryUses(server protocol.Usage) []memoryUse {
	state := b.Groups.Usage()
	uses := []memoryUse{
		{"requests", server.RequestBytes},
		{"committed offsets", state.OffsetBytes},
		{"transactional ids", state.TransactionBytes},
		{"groups", state.MemoryBytes - state.OffsetBytes - state.TransactionBytes},
	}
	for _, c := range limits.Consumers() {
		if c != limits.Cached && c != limits.Coordinator {
			uses = append(uses, memoryUse{c.String(), b.Memory.Used(c)})
		}
	}
	return uses
}

func isAlmostFull(state coordinator.Usage, l coordinator.MemoryLimits) bool {
	return float64(state.MemoryBytes) > almostFull*float64(l.Growth) || float64(state.LargestSlotBytes) > almostFull*float64(l.SlotGrowth)
}
