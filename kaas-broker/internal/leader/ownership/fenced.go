package ownership

import (
	"context"
	"errors"
	"io/fs"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage"
)

// yields reports whether a fenced leadership is left to another process; see Options.Fenced. It is
// not if the claim was only removed, as by a cleanup of the volume: a new leader leaves a higher
// epoch in the directory. Nor does a fence on one of the other volumes stop the broker. A process
// that takes over the cluster directory is noticed in any case.
func (m *Manager) yields(at place, t *leadership) bool {
	onOtherVolume := t.home.Volume != "" && t.home.Volume != assignment.DefaultVolume
	if m.options.Fenced == nil || onOtherVolume {
		return false
	}
	ctx, cancel := context.WithTimeout(m.ctx, m.options.TakeoverTimeout)
	defer cancel()
	var state storage.DirState
	err := aside(ctx, func() error {
		dir, err := at.open(m.options.Volumes.Default(), t.home)
		if err != nil {
			return err
		}
		defer dir.Close()
		state, err = storage.ReadDirState(dir)
		return err
	})
	if err != nil {
		return !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, storage.ErrDeleted)
	}
	return state.Highest > storage.Epoch(t.epoch.Load())
}
