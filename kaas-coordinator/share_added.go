package coordinator

import (
	"maps"
	"sync"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-coordinator/share"
)

// A partition that is added to a topic which a share group already consumes starts at offset 0, as
// in Kafka 4.4. share.auto.offset.reset would skip the records that precede its first fetch.

type shareTopic struct {
	name string
	id   uuid.UUID
}

func shareTopicOf(p share.Partition) shareTopic { return shareTopic{p.Topic, p.TopicID} }

// initialCounts has share.State.InitialPartitions for each topic of which a group has state.
type initialCounts map[shareTopic]int32

func (c initialCounts) isAdded(p share.Partition) bool {
	count, consumed := c[shareTopicOf(p)]
	return consumed && p.Partition >= count
}

// initialCounts falls back on the highest partition with state, for what earlier releases stored.
func (s shareStates) initialCounts() initialCounts {
	counts, stored := initialCounts{}, initialCounts{}
	for p, state := range s {
		topic := shareTopicOf(p)
		counts[topic] = max(counts[topic], p.Partition+1)
		if state.InitialPartitions > 0 {
			stored[topic] = max(stored[topic], state.InitialPartitions)
		}
	}
	maps.Copy(counts, stored)
	return counts
}

// setInitialCounts completes states that are about to be stored.
func (g *shareGroup) setInitialCounts(changes shareStates) {
	counts := sync.OnceValue(g.states.initialCounts)
	for p, state := range changes {
		switch old := g.states[p]; {
		case state == nil:
		case old != nil && old.InitialPartitions > 0:
			state.InitialPartitions = old.InitialPartitions
		case counts()[shareTopicOf(p)] > 0:
			state.InitialPartitions = counts()[shareTopicOf(p)]
		case state.InitialPartitions == 0: // a seed brings its own
			state.InitialPartitions = g.partitionCount(shareTopicOf(p))
		}
	}
}

// partitionCount is 0 for a topic that this broker does not know.
func (g *shareGroup) partitionCount(topic shareTopic) int32 {
	if id, count, _ := g.led.consumers.config.Topics().Lookup(topic.name); id == topic.id {
		return count
	}
	return 0
}

// statesWithAdded includes the added partitions that no member has fetched, so that they have a lag.
func (g *shareGroup) statesWithAdded() shareStates {
	states := maps.Clone(g.states)
	for topic, initial := range g.states.initialCounts() {
		for index, count := initial, g.partitionCount(topic); index < count; index++ {
			if p := (share.Partition{Topic: topic.name, TopicID: topic.id, Partition: index}); states[p] == nil {
				states[p] = new(share.Reset(nil, 0, 0))
			}
		}
	}
	return states
}
