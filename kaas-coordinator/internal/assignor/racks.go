package assignor

import (
	"slices"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
)

const noRack = -1

// UniformInRacks is [Uniform] with a goal between balance and stickiness, as in KIP-881. Each member
// gets as many partitions of each pool as from Uniform, and as many of them as possible are local:
// their leader is in the member's rack.
func UniformInRacks(racks *consumer.Racks) Func {
	return func(members []Member, partitions map[uuid.UUID]int32) []Assignment {
		p := balancedPlan(members, partitions, searchLimit)
		l := newLocality(p, racks)
		l.keepLocal()
		l.takeLocal()
		p.releaseSurplus(l.isLocal)
		p.dealUnowned()
		return p.assignments()
	}
}

// Local counts the partitions whose leader is in the named rack.
func (a Assignment) Local(racks *consumer.Racks, name string) (local int) {
	rack := int32(slices.Index(racks.Names, name))
	if rack == noRack {
		return 0
	}
	for id, partitions := range a {
		leaders := racks.Leaders[id]
		for _, partition := range partitions {
			if partition >= 0 && int(partition) < len(leaders) && leaders[partition] == rack {
				local++
			}
		}
	}
	return local
}

// locality fills the shares of a plan with local partitions.
type locality struct {
	*plan
	racks       int32
	memberRacks []int32
	leaderRacks [][]int32 // by topic and partition
}

func newLocality(p *plan, racks *consumer.Racks) *locality {
	l := &locality{
		plan: p, racks: int32(len(racks.Names)),
		memberRacks: make([]int32, len(p.members)), leaderRacks: make([][]int32, len(p.topics)),
	}
	for m, member := range p.members {
		l.memberRacks[m] = int32(slices.Index(racks.Names, member.Rack))
	}
	for t, topic := range p.topics {
		l.leaderRacks[t] = racks.Leaders[topic.id]
	}
	return l
}

func (l *locality) leaderRack(t, partition int) int32 {
	if leaders := l.leaderRacks[t]; partition < len(leaders) && leaders[partition] < l.racks {
		return max(leaders[partition], noRack)
	}
	return noRack
}

// isLocal reports whether a partition has an owner in its leader's rack.
func (l *locality) isLocal(t, partition int) bool {
	m, rack := l.owners[t][partition], l.leaderRack(t, partition)
	return m != noOwner && rack != noRack && l.memberRacks[m] == rack
}

// keepLocal leaves each member the local partitions that fit into its shares, and releases the rest.
func (l *locality) keepLocal() {
	for t, owners := range l.owners {
		for partition, m := range owners {
			if !l.isLocal(t, partition) {
				continue
			}
			if s := l.share(m, l.poolOf[t]); s.local < s.has {
				s.local++
			} else {
				s.had--
				owners[partition] = noOwner
			}
		}
	}
}

// takeLocal offers each other partition to the members in its leader's rack. Unowned partitions
// come first, because no member has to revoke them.
func (l *locality) takeLocal() {
	queues := l.rackQueues()
	for _, owned := range []bool{false, true} {
		for t, owners := range l.owners {
			pool := l.poolOf[t]
			for partition, m := range owners {
				if (m != noOwner) != owned {
					continue
				}
				rack := l.leaderRack(t, partition)
				if rack == noRack || owned && l.memberRacks[m] == rack {
					continue
				}
				s := queues[pool*l.racks+rack].next()
				if s == nil {
					continue
				}
				if owned {
					l.share(m, pool).had--
				}
				owners[partition] = s.member
				s.had++
				s.local++
			}
		}
	}
}

// rackQueues returns a queue for each pool and rack.
func (l *locality) rackQueues() []rackQueue {
	queues := make([]rackQueue, len(l.pools)*int(l.racks))
	for _, pool := range l.pools {
		for _, s := range pool.shares {
			if rack := l.memberRacks[s.member]; rack != noRack && s.local < s.has {
				q := &queues[s.pool*l.racks+rack]
				q.vacant = append(q.vacant, s)
			}
		}
	}
	return queues
}

// rackQueue holds the shares of one pool and rack, which take local partitions in turn. Full shares
// come last, because they must give up another partition for each.
type rackQueue struct {
	vacant, full []*share
	turn         int // index in the first of these that is not empty
}

// next returns nil once all shares consist of local partitions.
func (q *rackQueue) next() *share {
	for len(q.vacant) > 0 {
		if q.turn == len(q.vacant) {
			q.turn, q.vacant = 0, slices.DeleteFunc(q.vacant, func(s *share) bool { return s == nil })
			continue
		}
		s := q.vacant[q.turn]
		if q.turn++; s.had < s.has {
			return s
		}
		q.full, q.vacant[q.turn-1] = append(q.full, s), nil
	}
	for len(q.full) > 0 {
		if q.turn == len(q.full) {
			q.turn, q.full = 0, slices.DeleteFunc(q.full, func(s *share) bool { return s.local >= s.has })
			continue
		}
		s := q.full[q.turn]
		if q.turn++; s.local < s.has {
			return s
		}
	}
	return nil
}
