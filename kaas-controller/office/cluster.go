package office

import (
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/balancer"
)

// cluster collects the balancer's input. The slots are separate, because each move interrupts their
// groups and transactions, and clients do not choose coordinators by rack.
func (o *Office) cluster(all []table, now time.Time) balancer.Cluster {
	c := o.describeBrokers()
	c.Separate = 1
	chosen, eligible, leaving := o.takeChoices(), map[string][]int32{}, 0
	owners, partitions := make([]int32, 0, o.loop.partitions), make([]balancer.Partition, 0, o.loop.partitions)
	for _, t := range all {
		for p := range t.next {
			row := &t.next[p]
			volume := row.Home().Volume
			if _, known := eligible[volume]; !known {
				eligible[volume] = o.eligible(volume)
			}
			part := balancer.Partition{Eligible: eligible[volume], Leader: &row.Leader, CountsFor: countsFor(*row), Former: formerOwner(*row, now)}
			if to, found := chosen[t.key(p)]; found && o.keepsPinned(to, volume, part.Eligible, c) {
				row.Pinned, part.Pin = true, new(to)
			} else if row.Pinned && o.keepsPinned(row.Assigned, volume, part.Eligible, c) {
				part.Pin = &row.Assigned
			} else if slices.Contains(c.Leaving, row.Assigned) {
				leaving++
			}
			if row.Leader == row.Assigned {
				delete(o.loop.moving, t.key(p))
			}
			owners, partitions = append(owners, row.Assigned), append(partitions, part)
		}
		first := len(owners) - len(t.next)
		c.Topics, c.Partitions = append(c.Topics, owners[first:]), append(c.Partitions, partitions[first:])
	}
	c.Drain, c.Even = o.loop.limits(now, leaving)
	if o.loop.overloaded && len(o.loop.moving) == 0 {
		o.addLoads(&c, all, now)
	}
	return c
}

func (o *Office) describeBrokers() balancer.Cluster {
	c := balancer.Cluster{Brokers: o.eligible(assignment.DefaultVolume), Racks: map[int32]string{}}
	for id, b := range o.brokers {
		c.Racks[id] = b.Rack
		if b.erratic {
			c.Suspects = append(c.Suspects, id)
		}
		switch {
		case !b.leads() || slices.Contains(c.Brokers, id):
		case b.State == assignment.Alive && !b.available():
			c.Away = append(c.Away, id)
		case b.rank() >= rankFailing: // its partitions are offline, so all move at once
		case b.rank() >= rankRecovered || b.rank() == rankUnstable: // it will not be back soon, and its rack may share the cause
			delete(c.Racks, id)
			fallthrough
		default:
			c.Leaving = append(c.Leaving, id)
		}
	}
	return c
}

// keepsPinned reports whether a partition on a volume stays with the broker that it is pinned to.
func (o *Office) keepsPinned(id int32, volume string, eligible []int32, c balancer.Cluster) bool {
	b := o.brokers[id]
	fit := slices.Contains(c.Brokers, id) || slices.Contains(c.Leaving, id) && b.available() && b.rank() < rankDrained
	return slices.Contains(c.Away, id) || fit && (b.uses(volume) && !b.writes[volume].blocked || len(eligible) == 0)
}

// addLoads lets overloaded brokers shed. It must follow sampleLoads for the same assignment.
func (o *Office) addLoads(c *balancer.Cluster, all []table, now time.Time) {
	c.Loads = map[int32]float64{}
	shedding := map[int32]bool{}
	for id, b := range o.brokers {
		if c.Loads[id] = b.load.total; b.load.mustShed(now) {
			shedding[id], b.load.overSince = true, now
		}
	}
	for i, t := range all {
		for p, weight := range o.loop.weights[t.topic] {
			row, part := t.next[p], &c.Partitions[i][p]
			if weight.shed.IsZero() && part.CountsFor != nil {
				weight.shed = row.Moved.Time // under an earlier controller
			}
			part.Weight, part.Sheddable = weight.value, shedding[row.Assigned] && now.Sub(weight.shed) >= shedCooldown
		}
	}
}
