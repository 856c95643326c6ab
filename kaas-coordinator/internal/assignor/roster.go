package assignor

import (
	"encoding/binary"
	"math/bits"
	"slices"

	"github.com/google/uuid"
)

// roster is an assignor's input in canonical order. Members, topics and subscriptions are numbered
// by their place in it.
type roster struct {
	members       []entry
	topics        []topic // only those with a subscriber
	topicNumbers  map[uuid.UUID]int32
	subscriptions []subscription
}

type entry struct {
	*Member
	position     int // in the caller's slice
	subscription int
}

type topic struct {
	id         uuid.UUID
	partitions int32
}

// subscription is a set of topics and the members that subscribe to exactly those. Most groups have
// very few, so work per subscription and topic is far less than work per member and topic.
type subscription struct {
	ids     []uuid.UUID
	topics  []int32
	members []int32
}

func newRoster(members []Member, partitions map[uuid.UUID]int32, order func(a, b entry) int) *roster {
	r := &roster{
		members:      make([]entry, len(members)),
		topicNumbers: make(map[uuid.UUID]int32, len(partitions)),
	}
	for i := range members {
		r.members[i] = entry{Member: &members[i], position: i}
	}
	slices.SortFunc(r.members, order)
	r.groupSubscriptions()
	r.numberTopics(partitions)
	return r
}

func (r *roster) groupSubscriptions() {
	type slice struct {
		first  *uuid.UUID
		length int
	}
	bySlice, byHash := map[slice]int{}, map[uint64]int{}
	for m := range r.members {
		ids := r.members[m].Topics
		key := slice{length: len(ids)}
		if len(ids) > 0 {
			key.first = &ids[0]
		}
		s, known := bySlice[key]
		if !known {
			// A collision lists a subscription twice, which only costs time.
			hash := hashTopics(ids)
			if s, known = byHash[hash]; !known || !slices.Equal(ids, r.subscriptions[s].ids) {
				s = len(r.subscriptions)
				r.subscriptions = append(r.subscriptions, subscription{ids: ids})
			}
			bySlice[key], byHash[hash] = s, s
		}
		r.members[m].subscription = s
		r.subscriptions[s].members = append(r.subscriptions[s].members, int32(m))
	}
}

func hashTopics(ids []uuid.UUID) uint64 {
	const multiplier = 0x9e3779b97f4a7c15
	var hash uint64
	for i := range ids {
		id := binary.BigEndian.Uint64(ids[i][:8])*multiplier + binary.BigEndian.Uint64(ids[i][8:])
		hash = (bits.RotateLeft64(hash, 29) ^ id) * multiplier
	}
	return hash
}

func (r *roster) numberTopics(partitions map[uuid.UUID]int32) {
	r.topics = make([]topic, 0, len(partitions))
	for i := range r.subscriptions {
		s := &r.subscriptions[i]
		s.topics = make([]int32, len(s.ids))
		for j, id := range s.ids {
			t, known := r.topicNumbers[id]
			if !known {
				t = int32(len(r.topics))
				r.topicNumbers[id] = t
				r.topics = append(r.topics, topic{id: id, partitions: max(partitions[id], 0)})
			}
			s.topics[j] = t
		}
	}
}
