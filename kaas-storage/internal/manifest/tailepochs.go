package manifest

import (
	"slices"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
)

// SetTailEpochs stores the leader epochs of the tail. The log has the epochs known up to the offset
// end, and this manifest's leader appends from there on. Mirror and RecoveryPoint must be set.
//
// A mirror that still copies gets none, because its source chooses the epochs of later batches.
func (m *Manifest) SetTailEpochs(known LeaderEpochs, end int64) {
	m.TailEpochs = nil
	if m.Mirror.Phase != PhaseCopying {
		m.TailEpochs = slices.Clone(known).Note(m.Epoch, end).Trim(m.RecoveryPoint)
	}
}

// AllowsEpoch checks the leader epoch of a batch in the tail. Neither the batch's checksum nor its
// place in the log confirms that field.
func (m *Manifest) AllowsEpoch(b batch.Batch) bool {
	epoch := logdir.Epoch(b.LeaderEpoch())
	if known := m.TailEpochs.At(b.BaseOffset()); known != logdir.NoEpoch {
		return epoch == known
	}
	return 0 <= epoch && epoch <= m.Epoch
}
