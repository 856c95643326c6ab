package mirror

import (
	"cmp"
	"slices"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// clones lists the topics that rehearsals of this mirror have made.
func (m *mirror) clones() (all []adminapi.RehearsalClone) {
	for _, row := range m.Assignments.Current().Topics() {
		if r, found := adminapi.RehearsalOf(row.Request); found && r.Mirror == m.name && row.State == assignment.Live {
			all = append(all, adminapi.RehearsalClone{Rehearsal: r, Name: row.Name, ID: row.ID})
		}
	}
	slices.SortFunc(all, func(a, b adminapi.RehearsalClone) int { return cmp.Compare(a.Name, b.Name) })
	return all
}
