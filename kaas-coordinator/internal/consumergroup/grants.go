package consumergroup

import (
	"bytes"
	"cmp"
	"encoding/json"
	"slices"
	"strconv"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/assignor"
)

type partition struct {
	topic uuid.UUID
	index int32
}

// grant is a partition that a member has, and the member epoch since which it has it. Commits of
// that epoch and later ones are accepted for the partition (KIP-1251).
type grant struct {
	partition
	epoch int32
}

// grants are sorted by partition, and immutable once they are part of a progress.
type grants []grant

func compareIDs(a, b uuid.UUID) int { return bytes.Compare(a[:], b[:]) }

func compareGrants(a, b grant) int {
	return cmp.Or(compareIDs(a.topic, b.topic), cmp.Compare(a.index, b.index))
}

func samePartition(a, b grant) bool { return a.partition == b.partition }

func grantsOf(a assignor.Assignment, epoch int32) grants {
	var all grants
	for id, indexes := range a {
		for _, index := range indexes {
			all = append(all, grant{partition{id, index}, epoch})
		}
	}
	return all.sorted()
}

// sorted sorts in place and removes duplicates.
func (g grants) sorted() grants {
	slices.SortFunc(g, compareGrants)
	return slices.CompactFunc(g, samePartition)
}

func (g grants) find(p partition) (grant, bool) {
	if i, found := slices.BinarySearchFunc(g, grant{partition: p}, compareGrants); found {
		return g[i], true
	}
	return grant{}, false
}

func (g grants) has(p partition) bool {
	_, found := g.find(p)
	return found
}

// equalTarget reports whether the grants are exactly the partitions of target, and all subscribed.
func (g grants) equalTarget(target assignor.Assignment, subscribed func(partition) bool) bool {
	return len(g) == target.Size() && !slices.ContainsFunc(g, func(one grant) bool {
		_, wanted := slices.BinarySearch(target[one.topic], one.index)
		return !wanted || !subscribed(one.partition)
	})
}

// split returns the grants that keep accepts, and the others.
func (g grants) split(keep func(partition) bool) (kept, others grants) {
	for _, one := range g {
		if keep(one.partition) {
			kept = append(kept, one)
		} else {
			others = append(others, one)
		}
	}
	return kept, others
}

// mayBeOwned reports whether a member may still consume one of the partitions. A member that does
// not say what it owns may consume all.
func (g grants) mayBeOwned(owned []consumer.TopicPartitions) bool {
	for _, t := range owned {
		if slices.ContainsFunc(t.Partitions, func(index int32) bool { return g.has(partition{t.TopicID, index}) }) {
			return true
		}
	}
	return owned == nil
}

// cover reports whether a member says what it owns, and names only these topics and partitions.
func (g grants) cover(owned []consumer.TopicPartitions) bool {
	for _, t := range owned {
		_, hasTopic := slices.BinarySearchFunc(g, t.TopicID, func(one grant, id uuid.UUID) int { return compareIDs(one.topic, id) })
		if !hasTopic || slices.ContainsFunc(t.Partitions, func(index int32) bool { return !g.has(partition{t.TopicID, index}) }) {
			return false
		}
	}
	return owned != nil
}

// byTopic is never nil.
func (g grants) byTopic() []consumer.TopicPartitions {
	topics := []consumer.TopicPartitions{}
	for i, one := range g {
		if i == 0 || one.topic != g[i-1].topic {
			topics = append(topics, consumer.TopicPartitions{TopicID: one.topic})
		}
		last := &topics[len(topics)-1]
		last.Partitions = append(last.Partitions, one.index)
	}
	return topics
}

// storedGrants has a pair of partition and epoch for each grant, by topic id.
type storedGrants map[uuid.UUID][][2]int32

// MarshalJSON encodes storedGrants without building the map: a rebalance stores the grants of every
// member.
func (g grants) MarshalJSON() ([]byte, error) {
	if len(g) == 0 {
		return []byte("{}"), nil
	}
	const usualGrantBytes = 56 // with a topic id
	text, beforeTopic := make([]byte, 0, usualGrantBytes*len(g)), `{"`
	for i, one := range g {
		if i > 0 && one.topic == g[i-1].topic {
			text = append(text, ',')
		} else {
			text = append(text, beforeTopic...)
			text = append(text, one.topic.String()...)
			text, beforeTopic = append(text, `":[`...), `],"`
		}
		text = strconv.AppendInt(append(text, '['), int64(one.index), 10)
		text = strconv.AppendInt(append(text, ','), int64(one.epoch), 10)
		text = append(text, ']')
	}
	return append(text, "]}"...), nil
}

// UnmarshalJSON implements json.Unmarshaler.
func (g *grants) UnmarshalJSON(text []byte) error {
	var stored storedGrants
	if err := json.Unmarshal(text, &stored); err != nil {
		return err
	}
	var all grants
	for id, pairs := range stored {
		for _, pair := range pairs {
			all = append(all, grant{partition{id, pair[0]}, pair[1]})
		}
	}
	*g = all.sorted()
	return nil
}
