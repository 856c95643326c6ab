package assignment

import (
	"cmp"
	"iter"
	"slices"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-controller/persistent"
)

// index holds the topics of an assignment. It is immutable, and shares most of its memory with the
// index that it was made from. All lists are in order of names, and then of ids.
type index struct {
	byID     persistent.Map[uuid.UUID, *Topic]
	byName   persistent.Map[string, *Topic] // only topics for which HoldsName is true
	all      []*Topic
	notLive  []*Topic
	mirrored []*Topic
}

// Topics are all topics, in every state, in order of their names. Do not change the slice.
func (a *Assignment) Topics() []*Topic { return a.topics.all }

// NotLive are those of Topics that are being made, are soft-deleted or are deleted.
func (a *Assignment) NotLive() []*Topic { return a.topics.notLive }

// Mirrored are those of Topics that have a Mirror.
func (a *Assignment) Mirrored() []*Topic { return a.topics.mirrored }

// Topic finds a topic by its id, in every state.
func (a *Assignment) Topic(id uuid.UUID) (*Topic, bool) { return a.topics.byID.Get(id) }

// Named finds the topic that holds a name.
func (a *Assignment) Named(name string) (*Topic, bool) { return a.topics.byName.Get(name) }

// Changes yields the earlier and the present form of each topic that has changed since another
// assignment, in order of names. A new topic has no earlier form, and a removed one no present form.
//
// Topics are compared by pointer. After an edit, only the edited topics are therefore yielded, and
// after a read of the file all of them.
func (a *Assignment) Changes(since *Assignment) iter.Seq2[*Topic, *Topic] {
	return persistent.Diff(since.topics.all, a.topics.all, compareTopics)
}

func compareTopics(a, b *Topic) int {
	return cmp.Or(cmp.Compare(a.Name, b.Name), slices.Compare(a.ID[:], b.ID[:]))
}

// with returns the index after a change of topics. nil removes a topic.
func (x index) with(changes map[uuid.UUID]*Topic) index {
	var removed, added []*Topic
	for id, t := range changes {
		if before, found := x.byID.Get(id); found {
			removed = append(removed, before)
		}
		if t != nil {
			added = append(added, t)
		}
	}
	merge := func(list []*Topic, belongs func(*Topic) bool) []*Topic {
		return persistent.Merge(list, filter(removed, belongs), filter(added, belongs), compareTopics)
	}
	next := index{
		byID:     x.byID.With(changes),
		all:      persistent.Merge(x.all, removed, added, compareTopics),
		notLive:  merge(x.notLive, func(t *Topic) bool { return t.State != Live }),
		mirrored: merge(x.mirrored, func(t *Topic) bool { return t.Mirror != Mirror{} }),
	}
	holders := make(map[string]*Topic, len(added))
	for _, t := range slices.Concat(removed, added) {
		holders[t.Name] = holder(next.all, t.Name)
	}
	next.byName = x.byName.With(holders)
	return next
}

// holder returns the topic that holds a name, or nil.
func holder(sorted []*Topic, name string) *Topic {
	i, _ := slices.BinarySearchFunc(sorted, name, func(t *Topic, name string) int { return cmp.Compare(t.Name, name) })
	for ; i < len(sorted) && sorted[i].Name == name; i++ {
		if sorted[i].HoldsName() {
			return sorted[i]
		}
	}
	return nil
}

func filter(topics []*Topic, keep func(*Topic) bool) []*Topic {
	return slices.DeleteFunc(slices.Clone(topics), func(t *Topic) bool { return !keep(t) })
}
