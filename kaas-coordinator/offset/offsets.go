package offset

import (
	"cmp"
	"slices"
	"strings"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
)

// Offsets are the offsets of one group.
type Offsets struct {
	committed table
	pending   map[int64]map[Partition]Committed // by producer id

	lastCommit int64
	totals     *Totals // may be nil
	groupBytes int     // the length of the group id
}

// New returns no offsets.
func New() *Offsets { return &Offsets{} }

// Apply makes the change that an offset record or pending record stands for. It is how a replay
// fills Offsets; others are ignored.
func (o *Offsets) Apply(r slot.Record) error {
	at := Partition{r.Key.Topic, r.Key.Partition}
	if r.Value == nil {
		switch r.Key.Kind {
		case slot.KindOffset:
			o.Remove(at)
		case slot.KindPending:
			o.unstage(r.Key.ProducerID, at)
		default:
		}
		return nil
	}
	v, err := decodeValue(r.Key.Kind, r.Value)
	if err != nil {
		return err
	}
	switch r.Key.Kind {
	case slot.KindOffset:
		o.set(at, v)
	case slot.KindPending:
		o.Stage(r.Key.ProducerID, at, v.Committed)
	default:
	}
	return nil
}

// CommitRecord returns the record to append before Commit.
func (o *Offsets) CommitRecord(group string, at Partition, c Committed) slot.Record {
	v, _ := o.committed.get(at)
	return v.with(c).record(group, at)
}

// Commit sets the offset of a partition for c's topic id. The offsets of up to eight other ids
// stay.
func (o *Offsets) Commit(at Partition, c Committed) {
	v, _ := o.committed.get(at)
	o.set(at, v.with(c))
}

// Replace changes the stored offset with c's topic id, without making it the latest write.
func (o *Offsets) Replace(at Partition, c Committed) {
	all := o.Versions(at)
	if i := slices.IndexFunc(all, func(old Committed) bool { return old.TopicID == c.TopicID }); i >= 0 {
		all[i] = c
		o.set(at, valueOf(all))
	}
}

// Record returns the record of a partition's committed offsets, which has no value if there is
// none.
func (o *Offsets) Record(group string, at Partition) slot.Record {
	if v, found := o.committed.get(at); found {
		return v.record(group, at)
	}
	return slot.Record{Key: slot.OffsetKey(group, at.Topic, at.Partition)}
}

func (o *Offsets) set(at Partition, v value) {
	o.count(at, -1)
	o.committed.set(at, v)
	o.count(at, 1)
	o.lastCommit = max(o.lastCommit, v.CommitTime)
}

// Remove deletes the committed offsets of a partition, for all topic ids.
func (o *Offsets) Remove(at Partition) {
	o.count(at, -1)
	o.committed.remove(at)
	o.count(at, 1)
}

// Get returns the offset of a partition of the topic with this id, or the latest write for
// uuid.Nil.
func (o *Offsets) Get(at Partition, id uuid.UUID) (Committed, bool) {
	if v, found := o.committed.get(at); found {
		return v.of(id)
	}
	return Committed{}, false
}

// Versions returns the committed offsets of a partition, one for each topic id, newest first.
func (o *Offsets) Versions(at Partition) []Committed {
	if v, found := o.committed.get(at); found {
		return v.all()
	}
	return nil
}

// Partitions returns the partitions that have a committed offset, of whatever incarnation, sorted.
func (o *Offsets) Partitions() (partitions []Partition) {
	for at := range o.committed.all() {
		partitions = append(partitions, at)
	}
	return partitions
}

func comparePartitions(a, b Partition) int {
	return cmp.Or(strings.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
}

// IsEmpty reports whether there are neither committed nor pending offsets.
func (o *Offsets) IsEmpty() bool { return len(o.committed) == 0 && len(o.pending) == 0 }

// All returns every partition that has a committed or a pending offset, sorted.
func (o *Offsets) All() []Partition {
	return o.matching(o.committed, func(Partition, Committed) bool { return true })
}

// OfTopic returns the partitions with offsets of the topic with this id; offsets that do not tell
// their topic's id are among them. With an empty name, only the exact id counts.
func (o *Offsets) OfTopic(topic string, id uuid.UUID) []Partition {
	if topic == "" && id != uuid.Nil {
		return o.matching(o.committed, func(_ Partition, c Committed) bool { return c.TopicID == id })
	}
	return o.matching(o.committed.only(topic), func(at Partition, c Committed) bool { return at.Topic == topic && c.isOf(id) })
}

// matching returns the sorted partitions with a matching offset, in committed or pending.
func (o *Offsets) matching(committed table, matches func(Partition, Committed) bool) (partitions []Partition) {
	for at, v := range committed.all() {
		if matches(at, v.Committed) || slices.ContainsFunc(v.others, func(c Committed) bool { return matches(at, c) }) {
			partitions = append(partitions, at)
		}
	}
	for _, staged := range o.pending {
		for at, c := range staged {
			if matches(at, c) {
				partitions = append(partitions, at)
			}
		}
	}
	slices.SortFunc(partitions, comparePartitions)
	return slices.Compact(partitions)
}

// Has reports whether the partition has a committed or a pending offset, of whatever incarnation.
func (o *Offsets) Has(at Partition) bool {
	_, found := o.committed.get(at)
	return found || o.IsUnstable(at)
}
