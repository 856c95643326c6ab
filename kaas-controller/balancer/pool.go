package balancer

import "slices"

// pool is the partitions that are balanced together: they have the same eligible brokers.
type pool struct {
	separate bool
	eligible []int32 // sorted

	brokers     []int32 // the brokers that may get partitions; sorted
	unreachable []int32 // the brokers that only keep their partitions
	suspect     bool    // all eligible brokers are suspects

	members []position // in order
	owners  []int32    // the brokers that the members count for
}

func (p *planner) poolOf(separate bool, eligible []int32) *pool {
	if len(eligible) == 0 {
		eligible = p.Brokers
	} else if !slices.IsSorted(eligible) {
		eligible = slices.Sorted(slices.Values(eligible))
	}
	for _, known := range p.pools {
		if known.separate == separate && slices.Equal(known.eligible, eligible) {
			return known
		}
	}
	made := &pool{separate: separate, eligible: eligible, unreachable: slices.Clone(p.Unreachable)}
	isSuspect := func(id int32) bool { return slices.Contains(p.Suspects, id) }
	made.suspect = !slices.ContainsFunc(eligible, func(id int32) bool { return !isSuspect(id) })
	for _, id := range slices.Compact(slices.Clone(eligible)) {
		if isSuspect(id) && !made.suspect {
			made.unreachable = append(made.unreachable, id)
		} else {
			made.brokers = append(made.brokers, id)
		}
	}
	p.pools = append(p.pools, made)
	return made
}

func (p *pool) keeps(id int32) bool {
	return slices.Contains(p.brokers, id) || slices.Contains(p.unreachable, id)
}

// balance places and evens out a pool by partition counts.
func (p *planner) balance(in *pool) {
	if len(in.brokers) == 0 {
		return
	}
	p.restore(in)
	c := Cluster{Leaving: p.Leaving, Unreachable: in.unreachable, Drain: p.Drain, Even: p.Even, Racks: p.Racks}
	if in.separate {
		c.Racks = nil
	}
	if in.suspect {
		c.Even = 0
	}
	var starts []int // of each topic of c, in in.members
	start := 0
	for end := 1; end <= len(in.members); end++ {
		if end == len(in.members) || in.members[end].topic != in.members[start].topic {
			c.Topics = append(c.Topics, in.owners[start:end])
			starts = append(starts, start)
			start = end
		}
	}
	l := newLayout(in.brokers, c)
	p.markDisplaced(l, in, starts)
	l.place(c)
	l.evenBrokersFreely()
	if l.evenBrokers() {
		l.evenTopics()
	}
	for _, m := range l.moves(c) {
		p.move(in.members[starts[m.Topic]+m.Partition], m.To, m.Reason)
		if m.Reason == Evened {
			p.Even--
		} else if m.Reason != Placed {
			p.Drain--
		}
	}
}
