package ownership

import (
	"context"
	"errors"
	"io/fs"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/logtool"
)

// yields reports whether this broker leaves a partition to another process, now that its leadership
// t has been fenced. Otherwise it takes the partition back. It yields if all of these are true:
//
//   - Options.Fenced is set. A broker that runs without a cluster sets that callback, and stops
//     when it is called.
//   - The partition is on the default volume. A fence on another volume need not stop the broker,
//     because a process that takes over the cluster directory is noticed in any case.
//   - Another process may have taken the partition over. A new leader leaves a higher epoch in the
//     directory. If there is none, the claim was only removed, as by a cleanup of the volume.
func (m *Manager) yields(at place, t *leadership) bool {
	onOtherVolume := t.location.Volume != "" && t.location.Volume != assignment.DefaultVolume
	if m.options.Fenced == nil || onOtherVolume {
		return false
	}
	ctx, cancel := context.WithTimeout(m.ctx, m.options.TakeoverTimeout)
	defer cancel()
	var state logtool.DirState
	// The file calls may hang, so aside abandons them at the timeout.
	err := aside(ctx, func() error {
		dir, err := at.open(m.options.Volumes.Default(), t.location)
		if err != nil {
			return err
		}
		defer dir.Close()
		state, err = logtool.ReadDirState(dir)
		return err
	})
	if err != nil {
		// A removed directory has no new leader. Any other error leaves the question open, so the
		// fence is believed: taking the partition back could fence a live leader.
		removed := errors.Is(err, fs.ErrNotExist) || errors.Is(err, storage.ErrDeleted)
		return !removed
	}
	return state.Highest > storage.Epoch(t.epoch.Load())
}
