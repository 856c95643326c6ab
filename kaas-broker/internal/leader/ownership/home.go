package ownership

import (
	"errors"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage"
)

// later returns the newer of two homes of one partition. Each move has a higher copy number than
// those before it, so the assignment may be behind what was found on the volumes, or ahead of it.
func later(known, reported assignment.Home) assignment.Home {
	if reported.Copy >= known.Copy {
		return reported
	}
	return known
}

// updateHomeLocked notes where the partition lies by now. If its last takeover has failed in
// another home, the next one is queued at once, without the backoff.
func (m *Manager) updateHomeLocked(e *entry, home assignment.Home) {
	before := e.home
	e.home = later(e.home, home)
	if e.home != before && e.failure != nil {
		m.enqueueLocked(e, false)
	}
}

// followLocked reports whether a takeover failed because the partition lies elsewhere, and has it
// taken there. It goes back into the queue because that may be another volume, whose takeovers must
// not take the places of those of this one.
func (m *Manager) followLocked(e *entry, tried assignment.Home, err error) bool {
	var moved *storage.MovedError
	if errors.As(err, &moved) {
		e.home = later(e.home, assignment.Home{Volume: moved.Volume, Copy: int32(moved.Epoch)})
	}
	if e.home.Copy <= tried.Copy || !e.wanted {
		return false
	}
	e.followed = true
	m.enqueueLocked(e, true)
	return true
}
