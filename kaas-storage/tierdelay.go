package storage

import (
	"context"

	"github.com/kaas-rs/kaas/kaas-storage/internal/manifest"
)

// delayedStart is the log start of RemoteOptions.DeleteDelay ago, or an earlier one.
func (t *tiering) delayedStart(v manifest.TierView) int64 {
	return v.DelayedStart(t.p.engine.remote.options.DeleteDelay, t.p.now())
}

// spares reports whether an object has a record that was deleted within the delay. A backup of the
// volume may refer to it.
func (t *tiering) spares(v manifest.TierView, k RemoteKey) bool {
	return max(k.Base, t.delayedStart(v)) < min(k.End, v.LogStart)
}

// recordLogStart completes each manifest that a leader writes, whatever has moved the log start.
// The entry gets the later of two clocks and expires by the earlier, so one wrong clock cannot
// shorten the delay.
func (t *tiering) recordLogStart(m *manifest.Manifest) {
	if v := m.Tiers(); v.InUse {
		e := t.p.engine
		v.RecordLogStart(e.remote.options.DeleteDelay, t.p.now(), t.p.volume.Later(e.options.Clock.Now()))
		m.SetTiers(v)
	}
}

// startDelay writes a manifest if the history lacks the log start, as after a repair or a change of
// the setting. An idle partition would otherwise keep its objects forever.
func (t *tiering) startDelay(ctx context.Context) (more bool, err error) {
	if v := t.current(); !v.InUse || v.LogStartRecorded() || t.p.engine.remote.options.DeleteDelay <= 0 {
		return false, nil
	}
	return false, t.changeTiers(ctx, func(*manifest.TierView) bool { return true })
}
