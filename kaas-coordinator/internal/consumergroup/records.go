package consumergroup

import (
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/assignor"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/groupstate"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
)

// storedTarget is the value of a target record. A member with an empty target has no record.
type storedTarget struct {
	Partitions assignor.Assignment `json:"partitions"`
}

// Changes returns the records of the current event: none if nothing that is stored has changed.
func (m *Machine) Changes() ([]slot.Record, error) {
	w := groupstate.Writer{Group: m.id}
	if m.header != m.saved.header {
		w.Put(slot.KindConsumerGroup, "", m.header)
	}
	for _, id := range m.members.Changed() {
		writeMember(&w, id, m.members.Before[id].orZero(), m.members.Rows[id].orZero())
	}
	for _, name := range m.topics.Changed() {
		groupstate.Change(&w, slot.KindConsumerTopic, name, m.topics.Before[name], m.topics.Rows[name])
	}
	for _, pattern := range m.matches.Changed() {
		groupstate.Change(&w, slot.KindConsumerRegex, pattern, m.matches.Before[pattern], m.matches.Rows[pattern])
	}
	return w.Records, w.Err
}

// Tombstones returns the records that remove every key of the group. No event may be under way.
func (m *Machine) Tombstones() []slot.Record {
	w := groupstate.Writer{Group: m.id}
	for _, id := range m.members.Names() {
		writeMember(&w, id, *m.members.Rows[id], member{})
	}
	for _, name := range m.topics.Names() {
		w.Remove(slot.KindConsumerTopic, name)
	}
	for _, pattern := range m.matches.Names() {
		w.Remove(slot.KindConsumerRegex, pattern)
	}
	w.Remove(slot.KindConsumerGroup, "")
	return w.Records
}

func writeMember(w *groupstate.Writer, id string, old, row member) {
	groupstate.Change(w, slot.KindConsumerMember, id, old.profile, row.profile)
	groupstate.Change(w, slot.KindConsumerAssignment, id, old.progress, row.progress)
	switch {
	case equalTargets(old.target, row.target):
	case len(row.target) == 0:
		w.Remove(slot.KindConsumerTarget, id)
	default:
		w.Put(slot.KindConsumerTarget, id, storedTarget{row.target})
	}
}
