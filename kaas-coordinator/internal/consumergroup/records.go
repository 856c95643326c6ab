package consumergroup

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/kaas-rs/kaas/kaas-coordinator/internal/assignor"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
)

// storedTarget is the value of a target record. A member with an empty target has no record.
type storedTarget struct {
	Partitions assignor.Assignment `json:"partitions"`
}

// Changes returns the records of the current event: none if nothing that is stored has changed.
func (m *Machine) Changes() ([]slot.Record, error) {
	w := writer{group: m.id}
	if m.header != m.saved.header {
		w.put(slot.KindConsumerGroup, "", m.header)
	}
	for _, id := range changedNames(&m.members) {
		w.member(id, m.members.before[id].orZero(), m.members.rows[id].orZero())
	}
	for _, name := range changedNames(&m.topics) {
		change(&w, slot.KindConsumerTopic, name, m.topics.before[name], m.topics.rows[name])
	}
	for _, pattern := range changedNames(&m.matches) {
		change(&w, slot.KindConsumerRegex, pattern, m.matches.before[pattern], m.matches.rows[pattern])
	}
	return w.records, w.err
}

// Tombstones returns the records that remove every key of the group. No event may be under way.
func (m *Machine) Tombstones() []slot.Record {
	w := writer{group: m.id}
	for _, id := range m.members.names() {
		w.member(id, *m.members.rows[id], member{})
	}
	for _, name := range m.topics.names() {
		w.remove(slot.KindConsumerTopic, name)
	}
	for _, pattern := range m.matches.names() {
		w.remove(slot.KindConsumerRegex, pattern)
	}
	w.remove(slot.KindConsumerGroup, "")
	return w.records
}

func changedNames[R any](t *table[R]) []string {
	if len(t.before) == 0 {
		return nil
	}
	return slices.Sorted(maps.Keys(t.before))
}

// writer collects the records of one group.
type writer struct {
	group   string
	records []slot.Record
	err     error
}

func (w *writer) member(id string, old, row member) {
	change(w, slot.KindConsumerMember, id, old.profile, row.profile)
	change(w, slot.KindConsumerAssignment, id, old.progress, row.progress)
	switch {
	case equalTargets(old.target, row.target):
	case len(row.target) == 0:
		w.remove(slot.KindConsumerTarget, id)
	default:
		w.put(slot.KindConsumerTarget, id, storedTarget{row.target})
	}
}

func change[V any](w *writer, kind slot.Kind, name string, old, value *V) {
	switch {
	case old == value:
	case value == nil:
		w.remove(kind, name)
	default:
		w.put(kind, name, value)
	}
}

// put needs a value that is encoded as an object with at least one field. The version goes first.
func (w *writer) put(kind slot.Kind, name string, value any) {
	object, err := json.Marshal(value)
	if err != nil {
		w.err = errors.Join(w.err, fmt.Errorf("encode %s: %w", kind, err))
		return
	}
	versioned := fmt.Appendf(make([]byte, 0, len(object)+16), `{"version":%d,%s`, slot.Version, object[1:])
	w.records = append(w.records, slot.Record{Key: slot.Key{Kind: kind, ID: w.group, Name: name}, Value: versioned})
}

func (w *writer) remove(kind slot.Kind, name string) {
	w.records = append(w.records, slot.Record{Key: slot.Key{Kind: kind, ID: w.group, Name: name}})
}
