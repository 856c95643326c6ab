package active

import (
	"maps"
	"slices"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// change is the result of a plan: the decisions that the assignment lacks. AssignmentStore.Tell may
// apply it repeatedly, and to a later assignment than the plan has read, such as one with other
// topics. That is safe, because a change sets absolute values and leaves other writers' fields
// alone.
type change struct {
	brokers []assignment.Broker // all of them; nil: no change
	rows    map[uuid.UUID][]row // by topic; the slots are under uuid.Nil
}

// row has the fields of an assignment.Partition that Controller decides.
type row struct {
	partition               int
	assigned, leader, epoch int32
	moved                   *assignment.Move
	pinned                  bool
	load                    int64
}

func (c change) empty() bool { return c.brokers == nil && len(c.rows) == 0 }

// difference returns the decisions that the assignment a lacks. Each table has its partitions
// twice: now as a has them, and next as the plan has decided. The caller holds o.mu.
func (o *Controller) difference(a *assignment.Assignment, all []table) change {
	c := change{rows: map[uuid.UUID][]row{}}
	for _, t := range all {
		for p, next := range t.next {
			if next != t.now[p] {
				c.rows[t.topic] = append(c.rows[t.topic], row{
					partition: p,
					assigned:  next.Assigned,
					leader:    next.Leader,
					epoch:     next.Epoch,
					moved:     next.Moved,
					pinned:    next.Pinned,
					load:      next.Load,
				})
			}
		}
	}
	var brokers []assignment.Broker
	for _, id := range slices.Sorted(maps.Keys(o.brokers)) {
		b := o.brokers[id]
		// A new broker enters the assignment only once it is unfenced.
		if _, known := a.Broker(id); known || b.leads() {
			// The assignment stores the backoff's count, so that the next controller continues it.
			b.Failures = b.backoff.count
			brokers = append(brokers, b.entry())
		}
	}
	if !slices.EqualFunc(a.Brokers, brokers, sameBroker) {
		c.brokers = brokers
	}
	return c
}

func sameBroker(a, b assignment.Broker) bool {
	return a.ID == b.ID && a.Incarnation == b.Incarnation && a.State == b.State && a.Rack == b.Rack && a.Peer == b.Peer &&
		a.Standby == b.Standby && a.Failures == b.Failures && slices.Equal(a.Listeners, b.Listeners)
}

// apply makes the change in a draft. It skips topics and partitions that the draft does not have.
func (c change) apply(d *assignment.Draft) {
	if c.brokers != nil {
		d.SetBrokers(c.brokers)
	}
	for topic, rows := range c.rows {
		if topic == uuid.Nil {
			slots := slices.Clone(d.Slots())
			set(slots, rows)
			d.SetSlots(slots)
			continue
		}
		if t, found := d.Topic(topic); found {
			t = t.Clone()
			set(t.Partitions, rows)
			d.Put(t)
		}
	}
}

func set(partitions []assignment.Partition, rows []row) {
	for _, r := range rows {
		if r.partition < len(partitions) {
			p := &partitions[r.partition]
			p.Assigned = r.assigned
			p.Leader = r.leader
			p.Epoch = r.epoch
			p.Moved = r.moved
			p.Pinned = r.pinned
			p.Load = r.load
		}
	}
}
