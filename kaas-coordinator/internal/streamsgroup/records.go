package streamsgroup

import (
	"slices"

	"github.com/kaas-rs/kaas/kaas-coordinator/internal/groupstate"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
)

// storedTarget is the value of a target record. A member with an empty target has no record.
type storedTarget struct {
	Tasks grants `json:"tasks"`
}

// Changes returns the records of the current event: none if nothing that is stored has changed.
func (m *Machine) Changes() ([]slot.Record, error) {
	w := groupstate.Writer{Group: m.id}
	if m.header != m.saved.header {
		w.Put(slot.KindStreamsGroup, "", m.header)
	}
	if m.layout != m.saved.layout {
		w.Put(slot.KindStreamsTopology, "", m.layout.declared)
	}
	for _, name := range m.topics.Changed() {
		groupstate.Change(&w, slot.KindStreamsTopic, name, m.topics.Before[name], m.topics.Rows[name])
	}
	for _, id := range m.members.Changed() {
		writeMember(&w, id, m.members.Before[id].orZero(), m.members.Rows[id].orZero())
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
		w.Remove(slot.KindStreamsTopic, name)
	}
	w.Remove(slot.KindStreamsTopology, "")
	w.Remove(slot.KindStreamsGroup, "")
	return w.Records
}

func writeMember(w *groupstate.Writer, id string, old, row member) {
	groupstate.Change(w, slot.KindStreamsMember, id, old.profile, row.profile)
	groupstate.Change(w, slot.KindStreamsAssignment, id, old.progress, row.progress)
	switch {
	case slices.Equal(old.target, row.target):
	case len(row.target) == 0:
		w.Remove(slot.KindStreamsTarget, id)
	default:
		w.Put(slot.KindStreamsTarget, id, storedTarget{row.target})
	}
}
