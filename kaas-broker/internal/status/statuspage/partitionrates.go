package statuspage

import (
	"sync"
	"time"
)

// PartitionID names a partition.
type PartitionID struct {
	Topic string
	Index int32
}

// partitionRates measures how fast the high watermarks of this broker's partitions rise. That costs
// an append nothing, but also counts transaction markers. It is safe for concurrent use.
type partitionRates struct {
	mu            sync.Mutex
	before, after map[PartitionID]int64
	takenAt       time.Time
	elapsed       time.Duration
}

func (r *partitionRates) record(now time.Time, ends map[PartitionID]int64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.before, r.after = r.after, ends
	r.takenAt, r.elapsed = now, now.Sub(r.takenAt)
}

// fill sets the rate of each log that this broker has led at both ends of the last sample.
func (r *partitionRates) fill(logs map[string][]Log) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.elapsed <= 0 {
		return
	}
	for topic, partitions := range logs {
		for i := range partitions {
			id := PartitionID{topic, partitions[i].Partition}
			before, wasLed := r.before[id]
			after, isLed := r.after[id]
			if wasLed && isLed && after >= before { // A lower end is that of a recreated topic.
				partitions[i].Records = new(perSecond(after-before, r.elapsed))
			}
		}
	}
}
