package active

// A plan copies the partitions of the assignment into tables, records who leads them (findLeaders),
// decides who should (assign), and returns what has changed. In this file, a move gives a partition
// to another broker, and not to another volume.
//
// The balancer keeps no state, so the assignment remembers two brokers for it in assignment.Move:
//
//   - CountsFor is set by a move for load. It names the broker that has shed the partition, and the
//     balancer counts the partition for that broker when it evens out the numbers. The reason
//     Overloaded sheds a partition. The reason Returned gives one back, because a broker may lead
//     only a limited number that count for others.
//   - Former names the broker that has lost the partition, for example by a failure. The move that
//     gives the partition back has the reason Restored; see formerAfter.
//
// These are the two fields in the life of a partition that begins on broker 1:
//
//	event                      reason      assigned to  CountsFor  Former
//	broker 1 is overloaded     Overloaded  2            1          -
//	broker 2 is overloaded     Overloaded  3            1          -
//	broker 3 has too many      Returned    1            -          -
//	broker 1 fails             Placed      2            -          1
//	broker 2 fails too         Placed      3            -          1
//	broker 1 is back           Restored    1            -          -

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/balancer"
)

// table is the partitions of one topic, or the slots, while they are being decided.
type table struct {
	topic uuid.UUID              // uuid.Nil: the slots
	now   []assignment.Partition // as in the assignment; must not be modified
	next  []assignment.Partition // a copy that receives the decisions
}

func (t *table) key(p int) Key { return Key{Topic: t.topic, Partition: int32(p)} }

// tables returns the slots, and then the topics that have leaders. Topics that are out of service
// have none.
func (d *loopState) tables(a *assignment.Assignment) []table {
	all := make([]table, 0, 1+len(a.Topics()))
	all = append(all, table{now: a.Slots})
	d.partitions = len(a.Slots)
	for _, t := range a.Topics() {
		if t.HoldsName() {
			all = append(all, table{topic: t.ID, now: t.Partitions})
			d.partitions += len(t.Partitions)
		}
	}
	d.rows = slices.Grow(d.rows[:0], d.partitions)
	for i := range all {
		first := len(d.rows)
		d.rows = append(d.rows, all[i].now...)
		all[i].next = d.rows[first:]
	}
	return all
}

// plan decides the actual and the assigned leader of each partition.
func (o *Controller) plan(a *assignment.Assignment, now time.Time) change {
	all := o.loop.tables(a)
	o.findLeaders(all, func(b *broker) []Led { return b.said.Led })
	if o.mayAssign(now) {
		o.assign(all, now)
		o.loop.schedule(now)
	}
	o.forgetMoves(all)
	return o.difference(a, all)
}

// findLeaders records the actual leaders. If two brokers report one partition, the higher epoch
// wins. An epoch below the last known one is ignored: it comes from a replaced leader that has not
// noticed yet. ledBy returns at least those of a broker's reported partitions that are in the tables.
func (o *Controller) findLeaders(all []table, ledBy func(*broker) []Led) {
	type leader struct{ node, epoch int32 }
	partitions := 0
	for _, t := range all {
		partitions += len(t.next)
	}
	leaders := make(map[Key]leader, partitions)
	for _, id := range slices.Sorted(maps.Keys(o.brokers)) {
		b := o.brokers[id]
		if !b.leads() || !b.reported {
			continue
		}
		for _, led := range ledBy(b) {
			if other, found := leaders[led.Key]; !found || led.Epoch > other.epoch {
				leaders[led.Key] = leader{id, led.Epoch}
			}
		}
	}
	for _, t := range all {
		for p := range t.next {
			row := &t.next[p]
			if l, found := leaders[t.key(p)]; found && l.epoch >= row.Epoch {
				row.Leader = l.node
				row.Epoch = l.epoch
				row.Load = 0 // it only orders the takeovers of a failover, and this one is done
				continue
			}
			// No broker reports this leadership. The recorded leader stays only while it is
			// unfenced and has yet to send its first report to this controller.
			if b := o.brokers[row.Leader]; !b.leads() || b.reported {
				row.Leader = assignment.NoBroker
			}
		}
	}
}

// assign asks the balancer for moves, and records them. A move whose From and To are equal leaves
// the partition in place. The balancer makes one to end CountsFor or Former, for example because
// the broker that the partition counts for is gone.
//
// The assignment shares its Moved values with the tables, so they are copied before a change. The
// broker of From is nil if the partition was unassigned, and the methods that get it accept that.
func (o *Controller) assign(all []table, now time.Time) {
	c := o.cluster(all, now)
	for _, m := range balancer.Plan(c) {
		t := all[m.Topic]
		row := &t.next[m.Partition]
		if m.From != assignment.NoBroker {
			o.loop.balanced = false
		}

		// origin is the broker that had the partition before its first move for load. Every move
		// clears CountsFor, and a move for load sets it to origin again below.
		origin := cmp.Or(countsFor(*row), &m.From)
		if countsFor(*row) != nil {
			moved := *row.Moved
			moved.CountsFor = nil
			row.Moved = &moved
		}
		if m.From != m.To {
			row.Assigned = m.To
			row.Pinned = m.Reason == balancer.Pinned
			row.Load = max(row.Load, o.brokers[m.From].loadBeforeFailure(t.key(m.Partition)))
			o.recordMove(t, m.Partition, o.reason(m, row.Location().Volume), now)
		}
		former := o.formerAfter(m, &c)
		if row.Moved != nil && row.Moved.Former != former {
			moved := *row.Moved
			moved.Former = former
			row.Moved = &moved
		}

		movedForLoad := m.Reason == balancer.Overloaded || m.Reason == balancer.Returned
		if movedForLoad {
			o.loop.weights[t.topic][m.Partition].shed = now // It is not shed again for shedCooldown.
			if *origin != m.To {
				row.Moved.CountsFor = origin // recordMove has made a Moved that is not shared.
			}
			continue
		}
		o.postponeRebalancing(m, &c, now)
		if from := o.brokers[m.From]; from != nil && m.From != m.To {
			// A broker reports the load of only its heaviest partitions, and brokerLoad.unlisted is
			// the rest. This partition takes an unknown share of that with it, so the averages of
			// both brokers start again.
			from.load.unlisted = average{}
			o.brokers[m.To].load.unlisted = average{}
		}
	}
}

// postponeRebalancing sets the earliest time for the next step of rebalancing, after a move. A step
// of rebalancing delays the next one. A drain within a rack delays it for restartTime, in which the
// drained broker may return.
func (o *Controller) postponeRebalancing(m balancer.Move, c *balancer.Cluster, now time.Time) {
	switch m.Reason {
	case balancer.Evened:
		o.loop.rebalanceAt = now.Add(rebalanceInterval)
	case balancer.Restored:
		if slices.Contains(c.Brokers, m.From) { // a step of rebalancing, and not of a drain
			o.loop.rebalanceAt = now.Add(rebalanceInterval)
		}
	case balancer.DrainedInRack:
		o.loop.rebalanceAt = now.Add(restartTime)
	default:
	}
}

// countsFor returns assignment.Move.CountsFor: the broker that has shed the partition, or nil. The
// balancer still counts the partition for that broker, so that it does not undo the move.
func countsFor(row assignment.Partition) *int32 {
	if row.Moved == nil {
		return nil
	}
	return row.Moved.CountsFor
}

// formerOwner returns assignment.Move.Former, or nil if the move is older than returnTime. The time
// of the move may come from the clock of an earlier controller. That is harmless, because a wrong
// time changes only which partitions a broker gets.
func formerOwner(row assignment.Partition, now time.Time) *int32 {
	if row.Moved == nil || now.Sub(row.Moved.Time) >= returnTime {
		return nil
	}
	return row.Moved.Former
}

// formerAfter returns the new assignment.Move.Former of a partition that moves: the broker that
// should get it back later, or nil. That is the first broker that has lost the partition. It stays
// so through further moves. The result is nil if that broker is removed, or gets the partition now.
//
// It is also nil if that broker is eligible, which means that it could lead the partition now. The
// move is then deliberate, as one for load is, and the balancer would undo it in favor of Former.
func (o *Controller) formerAfter(m balancer.Move, c *balancer.Cluster) *int32 {
	before := c.Partitions[m.Topic][m.Partition]
	former := cmp.Or(before.Former, &m.From)
	if o.brokers[*former] == nil || *former == m.To || slices.Contains(before.Eligible, *former) {
		return nil
	}
	return former
}

// recordMove notes a move as unfinished, and adds it to the partition's history. Unless the
// partition was unassigned, it also gives the row a new Moved, which the caller may change.
func (o *Controller) recordMove(t table, p int, reason string, now time.Time) {
	from := t.now[p].Assigned
	o.loop.moving[t.key(p)] = now
	o.remember(t.key(p), t.now[p], Move{Time: now, From: from, To: t.next[p].Assigned, Reason: reason})
	if from != assignment.NoBroker {
		t.next[p].Moved = &assignment.Move{Time: now, From: from, Reason: reason}
	}
}

// reason says why a partition on a volume left a broker.
func (o *Controller) reason(m balancer.Move, volume string) string {
	b := o.brokers[m.From]
	switch {
	case m.Reason == balancer.Pinned:
		return fmt.Sprintf("an administrator chose broker %d", m.To)
	case m.Reason == balancer.Overloaded:
		return fmt.Sprintf("broker %d had more load than others", m.From)
	case m.Reason == balancer.Returned:
		return fmt.Sprintf("broker %d had too many partitions that had moved for load", m.From)
	case m.Reason == balancer.Restored:
		return fmt.Sprintf("broker %d has returned", m.To)
	case b == nil:
		return "it had no leader"
	case b.State != assignment.Alive:
		return fmt.Sprintf("broker %d is %s: %s", m.From, b.State, b.why)
	case !b.uses(volume), b.writes[volume].blocked && !b.blocked():
		// A broker that is blocked on the default volume is a standby, which the next case explains.
		return fmt.Sprintf("broker %d cannot use volume %s", m.From, volume)
	case b.rank() > o.brokers[m.To].rank():
		return fmt.Sprintf("broker %d is a standby: %s", m.From, b.Standby)
	default:
		return fmt.Sprintf("broker %d had more partitions than others", m.From)
	}
}
