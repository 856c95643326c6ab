package offset

import (
	"maps"
	"slices"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
)

// Stage keeps an offset that the producer's transaction will commit. Of several for one partition
// the latest counts.
func (o *Offsets) Stage(producerID int64, at Partition, c Committed) {
	if o.pending == nil {
		o.pending = make(map[int64]map[Partition]Committed)
	}
	staged := o.pending[producerID]
	if staged == nil {
		staged = make(map[Partition]Committed)
		o.pending[producerID] = staged
	}
	staged[at] = c
}

// unstage forgets a staged offset.
func (o *Offsets) unstage(producerID int64, at Partition) {
	staged := o.pending[producerID]
	delete(staged, at)
	if len(staged) == 0 {
		delete(o.pending, producerID)
	}
}

// IsUnstable reports whether a transaction that is open will or may change the partition's offset
// (KIP-447).
func (o *Offsets) IsUnstable(at Partition) bool {
	for _, staged := range o.pending {
		if _, found := staged[at]; found {
			return true
		}
	}
	return false
}

// GetStaged is Get for an offset that any open transaction has staged.
func (o *Offsets) GetStaged(at Partition, id uuid.UUID) (Committed, bool) {
	for _, staged := range o.pending {
		if c, found := staged[at]; found && c.isOf(id) {
			return c, true
		}
	}
	return Committed{}, false
}

// StagedVersions returns what all open transactions have staged for a partition, in no order.
func (o *Offsets) StagedVersions(at Partition) (all []Committed) {
	for _, staged := range o.pending {
		if c, found := staged[at]; found {
			all = append(all, c)
		}
	}
	return all
}

// Producers returns the producers that have staged offsets, in order.
func (o *Offsets) Producers() []int64 { return slices.Sorted(maps.Keys(o.pending)) }

// Staged returns the partitions for which a producer has staged offsets, in order.
func (o *Offsets) Staged(producerID int64) []Partition {
	return slices.SortedFunc(maps.Keys(o.pending[producerID]), comparePartitions)
}

// Completion returns the records that end a producer's transaction for a partition: the staged
// offset goes, and with commit it becomes the committed one unless a plain commit came later. They
// must be appended as one batch, before [Offsets.Complete].
func (o *Offsets) Completion(group string, producerID int64, at Partition, commit bool) []slot.Record {
	staged, found := o.pending[producerID][at]
	if !found {
		return nil
	}
	var records []slot.Record
	if v, later := o.completed(at, staged); commit && later {
		records = append(records, v.record(group, at))
	}
	return append(records, slot.Record{Key: slot.PendingKey(group, producerID, at.Topic, at.Partition)})
}

// Complete makes the change of Completion for several partitions.
func (o *Offsets) Complete(producerID int64, partitions []Partition, commit bool) {
	for _, at := range partitions {
		staged, found := o.pending[producerID][at]
		if !found {
			continue
		}
		if v, later := o.completed(at, staged); commit && later {
			o.set(at, v)
		}
		o.unstage(producerID, at)
	}
}

// completed returns the value with a staged offset, and false if its topic id has a later one.
func (o *Offsets) completed(at Partition, staged Committed) (value, bool) {
	if current, found := o.Get(at, staged.TopicID); found && current.Order >= staged.Order {
		return value{}, false
	}
	v, found := o.committed.get(at)
	if found && v.Order > staged.Order { // another id keeps the place that earlier releases read
		return v.with(staged).with(v.Committed), true
	}
	return v.with(staged), true
}
