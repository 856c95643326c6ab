package damage

import (
	"strings"
	"testing"
	"testing/synctest"

	"github.com/kaas-rs/kaas/kaas-broker/internal/offline/repair"
)

// rebuildAfter empties a part of the cluster directory, and does what the error then advises. Records
// and ACLs stay.
func (m *matrix) rebuildAfter(name string) func(*testing.T) {
	return func(t *testing.T) {
		damaged, _ := m.images[kill].damaged(emptied, cluster+name, nil)
		synctest.Test(t, func(t *testing.T) {
			damaged = repairVolumes(t, damaged, repair.Choices{RebuildAssignment: true, RebuildClusterDir: true})
		})
		seen, said := m.observe(t, damaged)
		for name, want := range m.acknowledged {
			if (strings.Contains(name, "records of") || name == "ACLs") && seen[name] != want {
				t.Errorf("%s: got %v, want %v\nthe broker says:\n%.3000s", name, seen[name], want, said)
			}
		}
	}
}
