package ownership

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/volumes"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/topicdir"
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

// isLost reports whether a takeover failed because the partition is not in its home any more, and
// nothing there tells where it is. It is not lost with an offline volume.
func isLost(err error) bool {
	return !errors.Is(err, volumes.ErrOffline) &&
		(errors.Is(err, fs.ErrNotExist) || errors.Is(err, storage.ErrDeleted) || errors.Is(err, storage.ErrNoManifest))
}

// locate is search for any partition. A slot never moves, so without its directory it is lost.
func (m *Manager) locate(ctx context.Context, at place, home assignment.Home, lost error) error {
	if topic, is := at.(topicPlace); is {
		return m.search(ctx, topic, home, lost)
	}
	if errors.Is(lost, errNoDirectory) && m.options.Slots.Replace != nil {
		return fmt.Errorf("%w: %w", errLostDirectory, lost)
	}
	return lost
}

// search looks on all volumes for a partition that is not in its home. That is so when the
// assignment was restored from a backup, which is older than the last move. The error is a
// MovedError if the partition was found, else lost, which is why it was looked for.
//
// It adds errLostDirectory only if no volume has any directory of the partition. The leader of a new
// one would remove an older one, which may be the only copy.
func (m *Manager) search(ctx context.Context, at topicPlace, home assignment.Home, lost error) error {
	last := home
	nowhere := true // every volume so far was searched, and has no directory of the partition
	for _, member := range m.options.Volumes.Members() {
		volume, err := m.options.Volumes.Volume(member.Name)
		if err != nil {
			lost = fmt.Errorf("%w; volume %s cannot be searched", lost, member.Name)
			nowhere = false
			continue // a later attempt looks there
		}
		var c topicdir.Copy
		var exists, led bool
		err = aside(ctx, func() error {
			copies, err := topicdir.Copies(volume, at.directories())
			exists = slices.ContainsFunc(copies, func(c topicdir.Copy) bool { return c.Partition == at.index })
			if exists {
				c, led, err = topicdir.LastLed(volume, at.directories(), at.index)
			}
			return err
		})
		if err != nil {
			lost = errors.Join(lost, err)
			nowhere = false
			continue
		}
		if led {
			last = later(last, assignment.Home{Volume: member.Name, Copy: int32(c.Of)})
		}
		if exists && errors.Is(lost, errNoDirectory) {
			lost = fmt.Errorf("%w; volume %s has a directory of the partition: stop all brokers, and run kaas repair-volumes", lost, member.Name)
			nowhere = false
		}
	}
	if nowhere && errors.Is(lost, errNoDirectory) {
		return fmt.Errorf("%w: %w", errLostDirectory, lost)
	}
	if last.Copy == home.Copy {
		return lost
	}
	m.options.Logger.Warn().Ctx(ctx).Err(lost).Str("partition", labelOf(at.topic, at.index)).Str("volume", last.Volume).
		Msg("partition is not where the assignment has it, and was found on another volume")
	return &storage.MovedError{Volume: last.Volume, Epoch: storage.Epoch(last.Copy)}
}
