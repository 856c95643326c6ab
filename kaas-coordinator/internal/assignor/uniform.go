package assignor

import (
	"cmp"
	"slices"

	"github.com/google/uuid"
)

// Uniform balances the number of partitions per member, and of all balanced assignments returns one
// that takes the fewest partitions from their current owners. These are the goals of Kafka's
// UniformAssignor, in its order; which member gets which partition differs.
//
// Balanced means that the sum of the squares of the members' partition counts is minimal.
// Equivalently, no member can pass a partition to a member with at least two fewer, directly or
// through a chain of members that each pass one on. With equal subscriptions, counts differ by at
// most one.
//
// The search is limited to [searchLimit] steps. Beyond that the result is still complete and
// deterministic, but may be less balanced or less sticky.
func Uniform(members []Member, partitions map[uuid.UUID]int32) []Assignment {
	return uniform(members, partitions, searchLimit)
}

// searchLimit is the number of edges that one call of [Uniform] may visit.
const searchLimit = 100_000_000

func uniform(members []Member, partitions map[uuid.UUID]int32, limit int) []Assignment {
	p := balancedPlan(members, partitions, limit)
	p.releaseSurplus(nil)
	p.dealUnowned()
	return p.assignments()
}

// balancedPlan decides the size of each share. All partitions still have their previous owners.
func balancedPlan(members []Member, partitions map[uuid.UUID]int32, limit int) *plan {
	p := newPlan(newRoster(members, partitions, byID))
	p.keepCurrent()
	p.placeUnowned()
	newSearch(p.ledger, limit).optimize()
	return p
}

func byID(a, b entry) int { return cmp.Compare(a.ID, b.ID) }

const noOwner = -1

// plan translates between partitions and the counts of a [ledger].
type plan struct {
	*roster
	*ledger
	poolOf []int32   // by topic
	owners [][]int32 // by topic and partition: a member or noOwner
}

func newPlan(r *roster) *plan {
	poolOf, pools := poolTopics(r)
	p := &plan{
		roster: r,
		ledger: newLedger(len(r.members), pools),
		poolOf: poolOf,
		owners: make([][]int32, len(r.topics)),
	}
	for t, topic := range r.topics {
		p.owners[t] = slices.Repeat([]int32{noOwner}, int(topic.partitions))
		p.pools[poolOf[t]].unowned += topic.partitions
	}
	listed := make([]int, pools) // the last subscription that listed the pool, from 1
	for i, s := range r.subscriptions {
		for _, t := range s.topics {
			if n := poolOf[t]; listed[n] != i+1 {
				listed[n] = i + 1
				p.pools[n].subscribers = append(p.pools[n].subscribers, s.members...)
			}
		}
	}
	return p
}

// poolTopics puts topics with the same subscribers into one pool. It starts with a single pool and
// splits each pool by each subscription.
func poolTopics(r *roster) (poolOf []int32, pools int) {
	poolOf = make([]int32, len(r.topics))
	sizes := []int{len(r.topics)}
	inside, target := make([]int, len(r.topics)), make([]int32, len(r.topics))
	for _, s := range r.subscriptions {
		for _, t := range s.topics {
			inside[poolOf[t]]++
		}
		for _, t := range s.topics {
			old := poolOf[t]
			if n := inside[old]; n > 0 {
				inside[old], target[old] = 0, old
				if n < sizes[old] {
					target[old] = int32(len(sizes))
					sizes[old] -= n
					sizes = append(sizes, n)
				}
			}
			poolOf[t] = target[old]
		}
	}
	return poolOf, len(sizes)
}

// keepCurrent leaves each valid partition with its owner, or with the first if it has several.
func (p *plan) keepCurrent() {
	subscribed := make([]int, len(p.pools)) // the last subscription with the pool, from 1
	var topics []int32
	for i, s := range p.subscriptions {
		for _, t := range s.topics {
			subscribed[p.poolOf[t]] = i + 1
		}
		for _, m := range s.members {
			topics = topics[:0]
			for id := range p.members[m].Current {
				if t, known := p.topicNumbers[id]; known && subscribed[p.poolOf[t]] == i+1 {
					topics = append(topics, t)
				}
			}
			// The order in which shares are created breaks ties in the search.
			slices.Sort(topics)
			for _, t := range topics {
				p.keepTopic(m, t)
			}
		}
	}
}

func (p *plan) keepTopic(m, t int32) {
	owners, kept := p.owners[t], int32(0)
	for _, partition := range p.members[m].Current[p.topics[t].id] {
		if partition >= 0 && int(partition) < len(owners) && owners[partition] == noOwner {
			owners[partition] = m
			kept++
		}
	}
	if kept > 0 {
		s := p.share(m, p.poolOf[t])
		s.had += kept
		p.add(s, kept)
		p.pools[s.pool].unowned -= kept
	}
}

// releaseSurplus takes from each member the partitions by which its shares have shrunk. It spares
// those for which the optional keep is true.
func (p *plan) releaseSurplus(keep func(t, partition int) bool) {
	for t, owners := range p.owners {
		for partition, m := range slices.Backward(owners) {
			if m == noOwner || keep != nil && keep(t, partition) {
				continue
			}
			if s := p.share(m, p.poolOf[t]); s.had > s.has {
				s.had--
				owners[partition] = noOwner
			}
		}
	}
}

// dealUnowned fills the shares that have grown. They take turns, which spreads a busy topic over
// many members.
func (p *plan) dealUnowned() {
	queues := make([][]*share, len(p.pools))
	for n, pool := range p.pools {
		queues[n] = slices.DeleteFunc(pool.shares, func(s *share) bool { return s.had == s.has })
	}
	for t, owners := range p.owners {
		queue := &queues[p.poolOf[t]]
		for partition, m := range owners {
			if m != noOwner {
				continue
			}
			s := (*queue)[0]
			*queue = (*queue)[1:]
			owners[partition] = s.member
			if s.had++; s.had < s.has {
				*queue = append(*queue, s)
			}
		}
	}
}

// assignments reuses those that have not changed, which in a large group are nearly all.
func (p *plan) assignments() []Assignment {
	result := make([]Assignment, len(p.members))
	lists := make([][]int32, len(p.members)) // with room for all partitions of a changed member
	for m, member := range p.members {
		if result[member.position] = member.Current; !p.keepsCurrent(int32(m)) {
			result[member.position], lists[m] = make(Assignment, len(member.Current)), make([]int32, 0, p.loads[m])
		}
	}
	var changed []int32 // the members that have a list for this topic
	for t, owners := range p.owners {
		for partition, m := range owners {
			if lists[m] == nil {
				continue
			}
			if lists[m] = append(lists[m], int32(partition)); len(lists[m]) == 1 {
				changed = append(changed, m)
			}
		}
		for _, m := range changed {
			result[p.members[m].position][p.topics[t].id] = slices.Clip(lists[m])
			lists[m] = lists[m][len(lists[m]):]
		}
		changed = changed[:0]
	}
	return result
}

// keepsCurrent reports whether a member's previous target is well formed, and is also its new one.
func (p *plan) keepsCurrent(m int32) bool {
	kept := 0
	for id, partitions := range p.members[m].Current {
		t, known := p.topicNumbers[id]
		if !known || len(partitions) == 0 {
			return false
		}
		previous := int32(-1)
		for _, partition := range partitions {
			if partition <= previous || int(partition) >= len(p.owners[t]) || p.owners[t][partition] != m {
				return false
			}
			previous = partition
		}
		kept += len(partitions)
	}
	return kept > 0 && kept == int(p.loads[m])
}
