package balancer

import "slices"

// restore gives partitions back to their former brokers, within the limits of the plan. It precedes
// the balancing, which would give a broker that has returned any partitions of the right number.
// Clients that have chosen their partitions by rack would then read across racks.
func (p *planner) restore(in *pool) {
	for i, at := range in.members {
		former := p.partition(at).Former
		owner := in.owners[i]
		if former == nil || *former == owner || !slices.Contains(in.brokers, *former) {
			continue
		}
		switch {
		case slices.Contains(in.brokers, owner):
			if p.Even <= 0 || in.suspect {
				continue
			}
			p.Even--
		case slices.Contains(p.Leaving, owner):
			if p.Drain <= 0 {
				continue
			}
			p.Drain--
		case slices.Contains(in.unreachable, owner):
			continue
		}
		in.owners[i] = *former
		p.move(at, *former, Restored)
	}
}

// markDisplaced tells a layout which partitions of a pool still wait for their former brokers. starts
// has the index in in.members of each topic's first partition.
func (p *planner) markDisplaced(l *layout, in *pool, starts []int) {
	for t, owners := range l.owners {
		for i, owner := range owners {
			member := starts[t] + i
			former := p.partition(in.members[member]).Former
			if owner >= 0 && former != nil && *former != in.owners[member] {
				key := share{t, owner}
				l.displaced[key] = append(l.displaced[key], i)
			}
		}
	}
}
