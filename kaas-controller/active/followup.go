package active

// Most changes cannot make the balancer move anything: a broker reports that it now leads a new
// partition, or a topic gets another setting. A full plan takes time in proportion to all partitions,
// so followUp handles such changes for the affected topics alone. Whenever that might be wrong, it
// leaves them to a full plan.

import (
	"bytes"
	"slices"
	"sort"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/persistent"
)

// followUp records the actual leaders of the topics that have changed since the last plan, in the
// assignment or in a report. It returns false if a full plan is needed instead. The caller holds o.mu,
// and has checked that no other input has changed.
func (o *Controller) followUp(a *assignment.Assignment) (change, bool) {
	seen := o.loop.seen
	if !o.loop.balanced || !slices.EqualFunc(seen.Brokers, a.Brokers, sameBroker) || !samePlacement(seen.Slots, a.Slots) {
		return change{}, false
	}
	for before, after := range a.Changes(seen) {
		if !samePlacement(plannedRows(before), plannedRows(after)) {
			return change{}, false
		}
		if after != nil {
			o.reported[after.ID] = true
		}
	}
	some := []table{{now: a.Slots, next: slices.Clone(a.Slots)}}
	for id := range o.reported {
		if t, found := a.Topic(id); found && t.HoldsName() {
			some = append(some, table{topic: id, now: t.Partitions, next: slices.Clone(t.Partitions)})
		}
	}
	o.findLeaders(some, func(b *broker) (led []Led) {
		for _, t := range some {
			led = append(led, b.said.ledOf(t.topic)...)
		}
		return led
	})
	o.loop.forgetFinished(some)
	return o.difference(a, some), true
}

// plannedRows returns the partitions that a plan sees of a topic, which may be nil.
func plannedRows(t *assignment.Topic) []assignment.Partition {
	if t == nil || !t.HoldsName() {
		return nil
	}
	return t.Partitions
}

// samePlacement reports whether the balancer has already seen these partitions. A first broker for a
// partition is the last plan's own decision, and so is no difference.
func samePlacement(before, after []assignment.Partition) bool {
	return slices.EqualFunc(before, after, func(was, is assignment.Partition) bool {
		stays := is.Assigned == was.Assigned || was.Assigned == assignment.NoBroker
		return is.Assigned != assignment.NoBroker && stays && is.Pinned == was.Pinned && is.Volume == was.Volume
	})
}

// noteReported remembers the topics in which two sorted lists of a broker's partitions differ, and
// reports whether there are any.
func (o *Controller) noteReported(before, after []Led) (differ bool) {
	for was, is := range persistent.DiffValues(before, after, compareLed) {
		if is == nil {
			is = was
		}
		o.reported[is.Topic] = true
		differ = true
	}
	return differ
}

// ledOf returns the part of Led that belongs to one topic.
func (r *Report) ledOf(topic uuid.UUID) []Led {
	order := func(i int) int { return bytes.Compare(r.Led[i].Topic[:], topic[:]) }
	start := sort.Search(len(r.Led), func(i int) bool { return order(i) >= 0 })
	end := sort.Search(len(r.Led), func(i int) bool { return order(i) > 0 })
	return r.Led[start:end]
}
