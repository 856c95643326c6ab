package traffic

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

const (
	// operationWeight stands for the fixed CPU cost of an append or a fetch, in bytes. It is fitted
	// to the CPU figures of docs/performance.md.
	operationWeight = 64 << 10
	// maxHeaviest keeps a broker's reports below 500 bytes a second.
	maxHeaviest = 128
	meterShards = 32
)

// Meter measures the load of a broker and of its partitions. The zero value is ready to use, and
// safe for concurrent use.
type Meter struct {
	shards [meterShards]struct {
		mu      sync.Mutex
		weights map[active.Key]int64 // since the last sample
	}
	latest atomic.Pointer[active.Load]
}

// Add counts one append, or one fetch that has returned records.
func (m *Meter) Add(topic uuid.UUID, partition int32, bytes int64) {
	shard := &m.shards[(uint32(topic[0])+uint32(partition))%meterShards]
	shard.mu.Lock()
	defer shard.mu.Unlock()
	if shard.weights == nil {
		shard.weights = map[active.Key]int64{}
	}
	shard.weights[active.Key{Topic: topic, Partition: partition}] += bytes + operationWeight
}

// Latest returns the last sample, or nil before the first.
func (m *Meter) Latest() *active.Load { return m.latest.Load() }

// Total returns the broker's load in the last sample, in weighted bytes a second.
func (m *Meter) Total() int64 {
	if load := m.Latest(); load != nil {
		return load.Total
	}
	return 0
}

// Run takes a sample every active.LoadInterval until ctx ends.
func (m *Meter) Run(ctx context.Context) error {
	for last := time.Now(); retry.Sleep(ctx, active.LoadInterval) == nil; last = time.Now() {
		m.latest.Store(m.sample(time.Since(last)))
	}
	return nil
}

func (m *Meter) sample(elapsed time.Duration) *active.Load {
	var all []active.PartitionLoad
	var total int64
	for i := range m.shards {
		shard := &m.shards[i]
		shard.mu.Lock()
		for key, weight := range shard.weights {
			rate := int64(float64(weight) / elapsed.Seconds())
			all, total = append(all, active.PartitionLoad{Key: key, Weight: rate}), total+rate
		}
		clear(shard.weights)
		shard.mu.Unlock()
	}
	slices.SortFunc(all, func(a, b active.PartitionLoad) int { return cmp.Compare(b.Weight, a.Weight) })
	return &active.Load{Total: total, Heaviest: slices.Clone(all[:min(len(all), maxHeaviest)])}
}
