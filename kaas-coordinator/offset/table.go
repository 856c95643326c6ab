package offset

import (
	"iter"
	"slices"
	"sort"

	"github.com/google/uuid"
)

// table holds committed offsets in sorted slices. They take less memory than maps, and shrink.
type table []topicRows

type topicRows struct {
	name string
	rows []row // never empty
}

// row is the value of one key: the latest write, and those that it has displaced.
type row struct {
	partition, leaderEpoch    int32
	offset, commitTime, order int64
	topicID                   uuid.UUID
	extra                     *extra
}

// extra has the fields that most offsets lack. It is never modified.
type extra struct {
	metadata   string
	expireTime int64
	imported   Snapshot
	others     []Committed
}

func (v value) needsExtra() bool {
	return v.Metadata != "" || v.ExpireTime != Never || v.Imported != (Snapshot{}) || len(v.others) > 0
}

func newRow(partition int32, v value) row {
	r := row{
		partition: partition, leaderEpoch: v.LeaderEpoch, offset: v.Offset, commitTime: v.CommitTime, order: v.Order, topicID: v.TopicID,
	}
	if v.needsExtra() {
		r.extra = &extra{v.Metadata, v.ExpireTime, v.Imported, v.others}
	}
	return r
}

func (r *row) value() value {
	v := value{Committed: Committed{
		Offset: r.offset, LeaderEpoch: r.leaderEpoch, TopicID: r.topicID, CommitTime: r.commitTime, ExpireTime: Never, Order: r.order,
	}}
	if x := r.extra; x != nil {
		v.Metadata, v.ExpireTime, v.Imported, v.others = x.metadata, x.expireTime, x.imported, x.others
	}
	return v
}

func (t table) search(topic string) (int, bool) {
	i := sort.Search(len(t), func(i int) bool { return t[i].name >= topic })
	return i, i < len(t) && t[i].name == topic
}

func (t *topicRows) search(partition int32) (int, bool) {
	rows := t.rows
	if i := int(partition); i >= 0 && i < len(rows) && rows[i].partition == partition {
		return i, true // most groups have every partition
	}
	i := sort.Search(len(rows), func(i int) bool { return rows[i].partition >= partition })
	return i, i < len(rows) && rows[i].partition == partition
}

func (t table) get(at Partition) (value, bool) {
	if i, found := t.search(at.Topic); found {
		if j, found := t[i].search(at.Partition); found {
			return t[i].rows[j].value(), true
		}
	}
	return value{}, false
}

func (t *table) set(at Partition, v value) {
	i, found := t.search(at.Topic)
	if !found {
		*t = slices.Insert(*t, i, topicRows{name: at.Topic})
	}
	topic := &(*t)[i]
	if j, found := topic.search(at.Partition); found {
		topic.rows[j] = newRow(at.Partition, v)
	} else {
		topic.rows = slices.Insert(topic.rows, j, newRow(at.Partition, v))
	}
}

func (t *table) remove(at Partition) {
	i, found := t.search(at.Topic)
	if !found {
		return
	}
	topic := &(*t)[i]
	if j, found := topic.search(at.Partition); found {
		topic.rows = without(topic.rows, j)
	}
	if len(topic.rows) == 0 {
		*t = without(*t, i)
	}
}

// without removes an element. Removing all in ascending order takes linear time.
func without[S ~[]E, E any](s S, i int) S {
	if i == 0 {
		clear(s[:1])
		s = s[1:]
	} else {
		s = slices.Delete(s, i, i+1)
	}
	if len(s)&(len(s)-1) == 0 { // releases the spare capacity at each power of two
		return append(S(nil), s...)
	}
	return s
}

// only returns the part of the table that has a topic.
func (t table) only(topic string) table {
	if i, found := t.search(topic); found {
		return t[i : i+1]
	}
	return nil
}

// all yields the values in order. The table must not change meanwhile.
func (t table) all() iter.Seq2[Partition, value] {
	return func(yield func(Partition, value) bool) {
		for _, topic := range t {
			for i := range topic.rows {
				if r := &topic.rows[i]; !yield(Partition{topic.name, r.partition}, r.value()) {
					return
				}
			}
		}
	}
}
