package manifest

import (
	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
)

// MirrorPhase says who may append. It only advances, in the order of these constants.
type MirrorPhase string

// The phases, each with its writer.
const (
	PhaseCopying  MirrorPhase = "copying"  // the source
	PhaseSealed   MirrorPhase = "sealed"   // only a promotion
	PhasePromoted MirrorPhase = "promoted" // producers
)

// Mirror is MirrorState as the manifest has it. It is zero for an ordinary partition.
type Mirror struct {
	Phase      MirrorPhase  `json:"phase,omitempty"`
	LastEpoch  logdir.Epoch `json:"lastEpoch,omitempty"`
	LastEnd    int64        `json:"lastEnd,omitempty"`
	FillersEnd int64        `json:"fillersEnd,omitempty"` // offset after the last filler
	CaughtUp   int64        `json:"caughtUp,omitempty"`   // ms since 1970
	// Missed counts offsets below MissedEnd. Earlier releases drop both.
	Missed    int64 `json:"missed,omitempty"`
	MissedEnd int64 `json:"missedEnd,omitempty"`
	MissedAt  int64 `json:"missedAt,omitempty"` // ms since 1970; v0.0.8 drops it
}

// Following reports whether producers are refused.
func (m *Mirror) Following() bool { return m.Phase == PhaseCopying || m.Phase == PhaseSealed }

func (m *Mirror) possible() bool {
	return (m.Phase == "" || m.Phase == PhasePromoted || m.Following()) && min(int64(m.LastEpoch), m.LastEnd, m.FillersEnd) >= 0
}

// Note learns from a batch of the log.
func (m *Mirror) Note(b batch.Batch) {
	switch end := b.LastOffset() + 1; {
	case b.Filler():
		m.FillersEnd = max(m.FillersEnd, end)
	case m.Phase == PhaseCopying && end > m.LastEnd:
		m.LastEpoch = logdir.Epoch(b.LeaderEpoch())
		m.LastEnd = end
	}
}

// Seal ends PhaseCopying, and leaves any other phase unchanged.
func (m *Mirror) Seal() {
	if m.Phase == PhaseCopying {
		m.Phase = PhaseSealed
	}
}
