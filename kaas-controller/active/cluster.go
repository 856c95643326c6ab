package active

import (
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/balancer"
)

// cluster collects the balancer's input from the tables. It also applies the administrators'
// choices of leaders, and forgets the moves that have finished. A row of a table is one partition:
// Assigned is the broker that should lead it, and Leader is the one that does. A move has finished
// when the two are equal.
//
// The first table has the slots, which are the coordinator's partitions. They are balanced apart
// from the topics and without racks: each move of a slot interrupts its groups and transactions,
// and clients do not choose coordinators by rack.
func (o *Controller) cluster(all []table, now time.Time) balancer.Cluster {
	c := o.describeBrokers()
	c.Separate = 1 // the number of tables that are balanced apart
	chosen := o.takeChoices()
	eligible := map[string][]int32{} // by volume
	leaving := 0                     // the partitions that a drain has yet to move
	// All tables share these two slices, to save two allocations for each topic.
	owners := make([]int32, 0, o.loop.partitions)
	partitions := slices.Grow(o.loop.constraints[:0], o.loop.partitions)
	o.loop.constraints = partitions
	c.Topics = make([][]int32, 0, len(all))
	c.Partitions = make([][]balancer.Partition, 0, len(all))
	for _, t := range all {
		first := len(owners)
		for p := range t.next {
			row := &t.next[p]
			volume := row.Location().Volume
			if _, known := eligible[volume]; !known {
				eligible[volume] = o.eligible(volume)
			}
			part := balancer.Partition{
				Eligible:  eligible[volume],
				Leader:    &row.Leader,
				CountsFor: countsFor(*row),        // the broker that has shed it, or nil
				Former:    formerOwner(*row, now), // the broker that has lost it recently, or nil
			}
			// An administrator's choice of a leader pins the partition, and replaces an earlier pin.
			// A pin that keepsPinned refuses is not passed on, so the balancer may move the partition.
			to, isChosen := chosen[t.key(p)]
			switch {
			case isChosen && o.keepsPinned(to, volume, part.Eligible, c):
				row.Pinned = true
				part.Pin = new(to)
			case row.Pinned && o.keepsPinned(row.Assigned, volume, part.Eligible, c):
				part.Pin = &row.Assigned
			case slices.Contains(c.Leaving, row.Assigned):
				leaving++
			}
			// If no broker can use the volume, any broker that may lead is as good as another.
			if len(part.Eligible) == 0 {
				part.Eligible = c.Brokers
			}
			owners = append(owners, row.Assigned)
			partitions = append(partitions, part)
		}
		c.Topics = append(c.Topics, owners[first:])
		c.Partitions = append(c.Partitions, partitions[first:])
	}
	o.loop.forgetFinished(all)
	// These limit how many partitions this plan may move for drains, and for an even balance.
	c.Drain, c.Even = o.loop.limits(now, leaving)
	// Without a step of rebalancing, this plan cannot show that an earlier imbalance is over.
	o.loop.balanced = leaving == 0 && len(c.Brokers) > 0 && (o.loop.balanced || c.Even > 0)
	// The balancer sheds partitions only if it is given loads, so none is shed while a move is
	// unfinished.
	if o.loop.overloaded && len(o.loop.moving) == 0 {
		o.addLoads(&c, all, now)
	}
	return c
}

// describeBrokers sorts the brokers into the balancer's lists:
//
//   - Brokers may get partitions.
//   - Unreachable are alive, but have no working session. They keep their partitions, and get no
//     new ones.
//   - Leaving are drained.
//
// A broker in none of these lists loses all its partitions at once. Suspects are those with recent
// write errors, which are left out of balancing.
func (o *Controller) describeBrokers() balancer.Cluster {
	c := balancer.Cluster{Brokers: o.eligible(assignment.DefaultVolume), Racks: map[int32]string{}}
	for id, b := range o.brokers {
		c.Racks[id] = b.Rack
		if b.erratic {
			c.Suspects = append(c.Suspects, id)
		}
		switch {
		case !b.leads() || slices.Contains(c.Brokers, id):
			// It is fenced, or already listed.
		case b.State == assignment.Alive && !b.available():
			c.Unreachable = append(c.Unreachable, id)
		case b.rank().failsWrites():
			// Its partitions are offline, so all move at once.
		case b.rank().isLongAbsence():
			// It is a standby because it is unstable, or because its storage has had a fault.
			// A drain normally keeps partitions in their rack. This broker will not be back soon, and
			// its rack may share the cause, so the balancer is not told the rack.
			delete(c.Racks, id)
			c.Leaving = append(c.Leaving, id)
		default:
			c.Leaving = append(c.Leaving, id)
		}
	}
	return c
}

// keepsPinned reports whether a partition on a volume stays with the broker that it is pinned to.
// It stays with a broker that is Unreachable. Otherwise both of these must be true:
//
//   - The broker may get partitions, or is a standby for a minor reason only; see rank.keepsPins.
//   - The broker can write to the volume, or no broker is eligible for that volume.
func (o *Controller) keepsPinned(id int32, volume string, eligible []int32, c balancer.Cluster) bool {
	if slices.Contains(c.Unreachable, id) {
		return true
	}
	b := o.brokers[id]
	minorStandby := slices.Contains(c.Leaving, id) && b.available() && b.rank().keepsPins()
	if !slices.Contains(c.Brokers, id) && !minorStandby {
		return false
	}
	canWrite := b.uses(volume) && !b.writes[volume].blocked
	return canWrite || len(eligible) == 0
}

// addLoads gives the balancer the loads of brokers and partitions, and marks the partitions that
// may move off an overloaded broker. A partition that was shed may not be shed again within
// shedCooldown.
//
// It must follow sampleLoads for the same assignment, because it indexes the tables by the
// partitions that were sampled.
func (o *Controller) addLoads(c *balancer.Cluster, all []table, now time.Time) {
	c.Loads = map[int32]float64{}
	shedding := map[int32]bool{}
	for id, b := range o.brokers {
		c.Loads[id] = b.load.total
		if b.load.mustShed(now) {
			shedding[id] = true
			b.load.overSince = now // it sheds again only after another overloadedAfter
		}
	}
	for i, t := range all {
		for p, weight := range o.loop.weights[t.topic] {
			row := t.next[p]
			part := &c.Partitions[i][p]
			// CountsFor names the broker that has shed the partition, so it proves a move for load. If
			// this controller remembers no such move, an earlier one has made it, and the cooldown
			// counts from the time in the assignment.
			shedByEarlierController := weight.shed.IsZero() && part.CountsFor != nil
			if shedByEarlierController {
				weight.shed = row.Moved.Time
			}
			part.Weight = weight.value
			part.Sheddable = shedding[row.Assigned] && now.Sub(weight.shed) >= shedCooldown
		}
	}
}
