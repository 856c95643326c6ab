package offset

import (
	"slices"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
)

// Target names the committed and pending offsets of a partition for one topic id. With uuid.Nil it
// names those of all ids. An offset without an id belongs to every id.
type Target struct {
	Partition
	TopicID uuid.UUID
}

// Targets returns a target with this id for each partition.
func Targets(partitions []Partition, id uuid.UUID) []Target {
	targets := make([]Target, len(partitions))
	for i, at := range partitions {
		targets[i] = Target{at, id}
	}
	return targets
}

// remaining returns the committed offsets of the target's partition that it does not name, and
// whether it names any.
func (o *Offsets) remaining(t Target) (rest []Committed, named bool) {
	all := o.Versions(t.Partition)
	rest = slices.DeleteFunc(all, func(c Committed) bool { return c.isOf(t.TopicID) })
	return rest, len(rest) < len(all)
}

// TargetRemoval returns the records that remove the targets, which must be of distinct partitions.
func (o *Offsets) TargetRemoval(group string, targets []Target) []slot.Record {
	var records []slot.Record
	producers := o.Producers()
	for _, t := range targets {
		at := t.Partition
		if rest, named := o.remaining(t); named && len(rest) > 0 {
			records = append(records, valueOf(rest).record(group, at))
		} else if named {
			records = append(records, slot.Record{Key: slot.OffsetKey(group, at.Topic, at.Partition)})
		}
		for _, producer := range producers {
			if c, staged := o.pending[producer][at]; staged && c.isOf(t.TopicID) {
				records = append(records, slot.Record{Key: slot.PendingKey(group, producer, at.Topic, at.Partition)})
			}
		}
	}
	return records
}

// ForgetTargets makes the change of TargetRemoval.
func (o *Offsets) ForgetTargets(targets []Target) {
	for _, t := range targets {
		if rest, _ := o.remaining(t); len(rest) > 0 {
			o.set(t.Partition, valueOf(rest))
		} else {
			o.Remove(t.Partition)
		}
		for producer, staged := range o.pending {
			if c, found := staged[t.Partition]; found && c.isOf(t.TopicID) {
				o.unstage(producer, t.Partition)
			}
		}
	}
}

// AreWithinTargets reports whether removing the targets leaves no offset, committed or pending.
func (o *Offsets) AreWithinTargets(targets []Target) bool {
	ids := make(map[Partition]uuid.UUID, len(targets))
	for _, t := range targets {
		ids[t.Partition] = t.TopicID
	}
	return len(o.matching(o.committed, func(at Partition, c Committed) bool {
		id, named := ids[at]
		return !named || !c.isOf(id)
	})) == 0
}

// Forget makes the change of Removal for the same partitions.
func (o *Offsets) Forget(partitions []Partition) { o.ForgetTargets(Targets(partitions, uuid.Nil)) }

// AreWithin is AreWithinTargets for all topic ids.
func (o *Offsets) AreWithin(partitions []Partition) bool {
	return o.AreWithinTargets(Targets(partitions, uuid.Nil))
}
