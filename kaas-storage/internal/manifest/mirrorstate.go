package manifest

import (
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
)

// MirrorState converts to storage.MirrorState, which explains the fields.
type MirrorState struct {
	Following bool
	Sealed    bool
	Promoted  bool
	End       int64
	LastEpoch logdir.Epoch
	LastEnd   int64
	CaughtUp  time.Time
	Missed    int64
	MissedAt  time.Time
}

// State describes m for the users of the engine.
func (m *Mirror) State() MirrorState {
	state := MirrorState{
		Following: m.Following(), Sealed: m.Phase == PhaseSealed, Promoted: m.Phase == PhasePromoted,
		End: max(m.LastEnd, m.FillersEnd), LastEpoch: logdir.NoEpoch, LastEnd: m.LastEnd, Missed: m.Missed,
	}
	if m.LastEnd > 0 {
		state.LastEpoch = m.LastEpoch
	}
	if m.MissedAt != 0 {
		state.MissedAt = time.UnixMilli(m.MissedAt)
	}
	if m.CaughtUp != 0 {
		state.CaughtUp = time.UnixMilli(m.CaughtUp)
	}
	return state
}
