package observe

import (
	"cmp"
	"math"
	"runtime/metrics"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/limits"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-coordinator"
)

// negligibleState is the coordinators' memory, in bytes, below which no limit is looked up.
const negligibleState = 1 << 20

func (b *Broker) coordinatorProblems() findings {
	f := notReadyProblems(b.Groups.NotReadyStreamsGroups())
	if limit := b.Config.Values.MaxOffsetSeries(); limit > 0 && b.Groups.OmittedActiveGroups(limit) > 0 {
		f.addf(declare.GroupMetricsOmitted, "active groups have more than %d offsets on this broker, so some have no lag metric and no "+
			"lag alert: raise kaas.metrics.max.group.offsets", limit)
	}
	usage := b.Groups.Usage()
	if usage.MemoryBytes < negligibleState {
		return f
	}
	m := failoverMemory{Usage: usage, allSlots: b.Stores.Slots.Count()}
	m.heap, m.limit = heapAndLimit()
	for _, other := range b.Cluster.Assignment().Brokers {
		if other.ID != b.Config.BrokerID && other.State == assignment.Alive && other.Standby == "" {
			m.survivors++
		}
	}
	if m.isLow() {
		what := "its groups and transactional ids"
		if m.survivors > 0 {
			what += ", with its share of a failed broker's"
		}
		f.addf(declare.CoordinatorMemoryLow, "this broker's %d MiB of memory may soon be too little for %s: "+
			"raise the memory limit, or delete unused groups", m.limit>>20, what)
	}
	return f
}

// heapAndLimit returns the live heap at the last garbage collection, and GOMEMLIMIT or the memory
// of the container or machine, whichever is less.
func heapAndLimit() (heap, limit int64) {
	samples := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/gc/gomemlimit:bytes"}}
	metrics.Read(samples)
	return int64(samples[0].Value.Uint64()), min(int64(samples[1].Value.Uint64()), cmp.Or(limits.Memory(), math.MaxInt64))
}

// failoverMemory projects a broker's heap after another has failed. Ids are hashed to coordinator
// partitions, so its own stand for those that it would take over. A broker with larger ones than
// the others warns first.
type failoverMemory struct {
	coordinator.Usage

	allSlots    int
	survivors   int // brokers that would share a failed one's partitions
	heap, limit int64
}

// isLow leaves a third of the limit to the garbage collector. Coordinators below a tenth of it are
// not the cause of a large heap.
func (m failoverMemory) isLow() bool {
	var gained int64
	if m.survivors > 0 && m.Slots > 0 {
		orphaned := math.Ceil(float64(m.allSlots) / float64(m.survivors+1))
		slots := min(int(math.Ceil(orphaned/float64(m.survivors))), m.allSlots-m.Slots)
		gained = m.MemoryBytes / int64(m.Slots) * int64(slots)
	}
	return m.MemoryBytes+gained > m.limit/10 && max(m.heap, m.MemoryBytes)+gained > m.limit/3*2
}
