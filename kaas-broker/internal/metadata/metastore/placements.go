package metastore

import (
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// Placements is that of the store. known is false without one.
func (a *Access) Placements() (all []adminapi.Placement, known bool) {
	a.mutex.Lock()
	s := a.store
	a.mutex.Unlock()
	if s == nil {
		return nil, false
	}
	return s.Placements()
}

// Placements lists the topics whose records must be kept, with their volumes. known is always true.
func (s *Store) Placements() (all []adminapi.Placement, known bool) {
	all = []adminapi.Placement{}
	for _, t := range s.options.Assignments.Current().Topics() {
		if t.State == assignment.Deleting {
			continue
		}
		p := adminapi.Placement{Topic: t.Name, Deleted: t.State == assignment.SoftDeleted}
		for i := range t.Partitions {
			p.Volumes = append(p.Volumes, t.Partitions[i].Location().Volume)
		}
		all = append(all, p)
	}
	return all, true
}
