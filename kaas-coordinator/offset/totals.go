package offset

// Totals adds up the committed offsets of several groups, as they change. Sizes are estimates.
type Totals struct {
	Count       int64 // one for each group, partition and topic id
	RecordBytes int64 // in the slot's log
	MemoryBytes int64
}

// Sizes in bytes, without names and metadata.
const (
	recordBytes = 190
	rowBytes    = 80 // with the spare capacity of its slice
	extraBytes  = 64
	topicBytes  = 64
)

// MemoryOf is the most that a new offset with this metadata adds to MemoryBytes.
func MemoryOf(metadata string) int64 {
	return rowBytes + extraBytes + topicBytes + int64(len(metadata))
}

// New returns no offsets for a group. The totals count them until they are removed.
func (t *Totals) New(group string) *Offsets { return &Offsets{totals: t, groupBytes: len(group)} }

// count adds a partition's stored value to the totals with sign 1, and takes it off with -1.
func (o *Offsets) count(at Partition, sign int64) {
	if o.totals == nil {
		return
	}
	o.totals.MemoryBytes += sign * int64(len(o.committed)) * topicBytes
	v, found := o.committed.get(at)
	if !found {
		return
	}
	count, metadata := 1+len(v.others), len(v.Metadata)
	for _, c := range v.others {
		metadata += len(c.Metadata)
	}
	o.totals.Count += sign * int64(count)
	o.totals.RecordBytes += sign * int64(count*recordBytes+o.groupBytes+len(at.Topic)+metadata)
	o.totals.MemoryBytes += sign * int64(count*rowBytes+metadata)
	if v.needsExtra() {
		o.totals.MemoryBytes += sign * extraBytes
	}
}

// Count returns the number of partitions with a committed offset in the selected topics.
func (o *Offsets) Count(selected func(topic string) bool) (count int) {
	for _, topic := range o.committed {
		if selected(topic.name) {
			count += len(topic.rows)
		}
	}
	return count
}

// Topics returns those with a committed offset, sorted.
func (o *Offsets) Topics() (topics []string) {
	for _, topic := range o.committed {
		topics = append(topics, topic.name)
	}
	return topics
}

// LastCommit returns the highest CommitTime that has been stored, or 0.
func (o *Offsets) LastCommit() int64 { return o.lastCommit }
