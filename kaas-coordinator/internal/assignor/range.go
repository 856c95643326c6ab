package assignor

import (
	"cmp"
	"slices"

	"github.com/google/uuid"
)

// Range divides each topic into consecutive ranges, one for each subscriber, like Kafka's
// RangeAssignor. Static members come first, by instance ID, then the others by member ID. When the
// division leaves a remainder, the first subscribers get one partition more.
//
// Topics with the same subscribers and the same number of partitions are therefore co-partitioned.
// Range ignores [Member.Current]: a member keeps its partitions as long as its rank and the number
// of subscribers stay the same, as they do when a static member returns with a new member ID.
func Range(members []Member, partitions map[uuid.UUID]int32) []Assignment {
	r := newRoster(members, partitions, staticFirst)
	rests := make([]rest, len(r.topics))
	for t, topic := range r.topics {
		rests[t].partitions = sequence(topic.partitions)
	}
	for _, s := range r.subscriptions {
		for _, t := range s.topics {
			rests[t].subscribers += len(s.members)
		}
	}
	result := make([]Assignment, len(members))
	for _, member := range r.members {
		// Dropping exhausted topics keeps the work linear when members outnumber partitions.
		s := &r.subscriptions[member.subscription]
		s.topics = slices.DeleteFunc(s.topics, func(t int32) bool { return len(rests[t].partitions) == 0 })
		assignment := make(Assignment, len(s.topics))
		for _, t := range s.topics {
			assignment[r.topics[t].id] = rests[t].take()
		}
		result[member.position] = assignment
	}
	return result
}

func staticFirst(a, b entry) int {
	switch {
	case a.InstanceID != nil && b.InstanceID != nil:
		return cmp.Or(cmp.Compare(*a.InstanceID, *b.InstanceID), byID(a, b))
	case a.InstanceID != nil:
		return -1
	case b.InstanceID != nil:
		return 1
	default:
		return byID(a, b)
	}
}

// rest is the unassigned end of a topic, and the number of subscribers still without a range.
type rest struct {
	partitions  []int32
	subscribers int
}

func (r *rest) take() []int32 {
	n := (len(r.partitions) + r.subscribers - 1) / r.subscribers
	taken := r.partitions[:n:n]
	r.partitions = r.partitions[n:]
	r.subscribers--
	return taken
}

// sequence returns the numbers from 0 to n-1.
func sequence(n int32) []int32 {
	numbers := make([]int32, n)
	for i := range n {
		numbers[i] = i
	}
	return numbers
}
