package storage

import (
	"math"
	"slices"

	"github.com/kaas-rs/kaas/kaas-storage/internal/manifest"
)

// TransactionDamaged reports whether a producer's open transaction may have records in a segment
// with known damage: see Damage. Such a transaction must not commit before the repair.
func (p *Partition) TransactionDamaged(producerID int64) bool {
	return slices.ContainsFunc(p.knownDamage(), func(d manifest.Damage) bool {
		state, found := p.Producer(producerID)
		return found && state.TransactionStart >= 0 && state.TransactionStart < d.End && d.End != math.MaxInt64
	})
}
