package manifest

import (
	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
)

// MirrorPhase says who may append to a mirror. It only advances, in the order of these constants.
//
// A mirror copies its source until it is sealed. That happens when the two logs have diverged, when
// a repair adds batches of its own, or when a promotion begins. A promotion makes the mirror an
// ordinary partition: it aborts the open transactions, and then admits producers.
type MirrorPhase string

// The phases, each with its writer.
const (
	PhaseCopying  MirrorPhase = "copying"  // the source
	PhaseSealed   MirrorPhase = "sealed"   // only a promotion, with its abort markers
	PhasePromoted MirrorPhase = "promoted" // producers
)

// Mirror is the stored state of a partition that copies a source's log at the same offsets, or has
// done so; see storage.MirrorState. It is zero for an ordinary partition.
type Mirror struct {
	Phase MirrorPhase `json:"phase,omitempty"`
	// LastEpoch and LastEnd are the leader epoch of the last batch from the source, and the offset
	// after that batch.
	LastEpoch logdir.Epoch `json:"lastEpoch,omitempty"`
	LastEnd   int64        `json:"lastEnd,omitempty"`
	// FillersEnd is the offset after the last filler. A filler is an empty batch that stands for a
	// gap in the source's offsets.
	FillersEnd int64 `json:"fillersEnd,omitempty"`
	// CaughtUp is when the partition last had all of the source's records, or was empty, in ms since
	// 1970.
	CaughtUp int64 `json:"caughtUp,omitempty"`
	// Missed counts the offsets that the source has deleted before they were copied. MissedEnd is the
	// offset after the last of them, so that none is counted twice. A release of kaas from before
	// these fields drops both when it writes a manifest.
	Missed    int64 `json:"missed,omitempty"`
	MissedEnd int64 `json:"missedEnd,omitempty"`
	// MissedAt is when Missed last grew, in ms since 1970. v0.0.8 drops it.
	MissedAt int64 `json:"missedAt,omitempty"`
}

// Following reports whether the partition is a mirror that is not promoted, and so refuses
// producers.
func (m *Mirror) Following() bool { return m.Phase == PhaseCopying || m.Phase == PhaseSealed }

// possible reports whether a writer can have stored this state.
func (m *Mirror) possible() bool {
	knownPhase := m.Phase == "" || m.Phase == PhasePromoted || m.Following()
	return knownPhase && min(int64(m.LastEpoch), m.LastEnd, m.FillersEnd) >= 0
}

// Note updates the state for a batch of the log. A filler advances FillersEnd. Any other batch
// advances LastEpoch and LastEnd, but only in PhaseCopying, because later batches are not the
// source's.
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
