package metastore

import (
	"maps"

	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/affinity"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/persistent"
)

// totals add up the topics of one assignment, for the checks of a change. They are immutable. Each is
// computed from the last by the difference, so that a change does not visit the other topics.
type totals struct {
	of          *assignment.Assignment
	configBytes int64
	// The other fields count only the topics that hold their names.
	partitions int
	load       affinity.Load               // partitions by volume
	folded     persistent.Map[string, int] // topics by catalog.Fold of their names; several only after an import
}

// totalsOf returns the totals of a draft as it is now.
func (s *Store) totalsOf(draft *assignment.Draft) *totals {
	last := s.totals.Load()
	if last == nil {
		last = &totals{of: assignment.Empty(), load: affinity.Load{}}
	}
	next := &totals{of: draft.Result(), configBytes: last.configBytes, partitions: last.partitions, load: maps.Clone(last.load)}
	folded := map[string]int{}
	for before, after := range next.of.Changes(last.of) {
		next.add(before, -1, folded)
		next.add(after, 1, folded)
	}
	for name := range folded {
		count, _ := last.folded.Get(name)
		folded[name] += count
	}
	next.folded = last.folded.With(folded)
	s.totals.Store(next)
	return next
}

// add counts a topic with the sign 1, and takes that back with -1. It ignores nil. The change of
// totals.folded goes to folded.
func (t *totals) add(topic *assignment.Topic, sign int, folded map[string]int) {
	if topic == nil {
		return
	}
	t.configBytes += int64(sign) * ConfigBytes(topic.Config)
	if !topic.HoldsName() {
		return
	}
	t.partitions += sign * len(topic.Partitions)
	for i := range topic.Partitions {
		t.load[topic.Partitions[i].Location().Volume] += sign
	}
	folded[catalog.Fold(topic.Name)] += sign
}

// holderOf returns the name of a topic that has this name, or differs only in dots and underscores. It
// is empty if there is none.
func (t *totals) holderOf(name string) string {
	folded := catalog.Fold(name)
	if _, taken := t.folded.Get(folded); !taken {
		return ""
	}
	if _, exists := t.of.Named(name); exists {
		return name
	}
	for _, topic := range t.of.Topics() {
		if topic.HoldsName() && catalog.Fold(topic.Name) == folded {
			return topic.Name
		}
	}
	return ""
}
