package manifest

import (
	"slices"

	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
)

// Damage is a place that a read or a compaction has found corrupt. It is only reported: no read or
// recovery depends on it.
type Damage struct {
	File     string `json:"file"`
	Position int64  `json:"position"` // -1 for the whole file
	Cause    string `json:"cause"`
	End      int64  `json:"end"` // the offset after the last one of the segment that File belongs to
}

// inheritedDamage returns the damage that the next leader's manifest keeps. It leaves out damage
// after the recovery point, because that leader verifies the tail and replaces it with a copy.
func (m *Manifest) inheritedDamage() []Damage {
	return slices.DeleteFunc(slices.Clone(m.Damaged), func(d Damage) bool {
		file, ok := logdir.ParseSegment(d.File)
		// Only an own, uncompacted segment can have a part of the tail.
		if !ok || file.Epoch != m.Epoch || file.Generation != 0 {
			return false
		}
		// The tail begins at byte Recovery.ValidBytes of the segment whose base is RecoverySegment.
		return file.Base > m.RecoverySegment || (file.Base == m.RecoverySegment && max(d.Position, 0) >= m.Recovery.ValidBytes)
	})
}
