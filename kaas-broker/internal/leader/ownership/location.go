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

// This file keeps entry.location up to date. A newer location becomes known in three ways:
//
//   - The catalog reports it, from the assignment (updateLocationLocked).
//   - A takeover finds a pointer to it, which a move has left in the old location, and fails with a
//     storage.MovedError (followLocked).
//   - A takeover finds neither the partition nor a pointer (isLost), so all volumes are searched
//     (locate). A successful search also ends in a storage.MovedError.

// later returns the newer of two locations of one partition. Each move has a higher copy number than
// those before it. The source of a location says nothing about its age: the assignment may be older
// than what was found on the volumes, or newer.
func later(known, reported assignment.Location) assignment.Location {
	if reported.Copy >= known.Copy {
		return reported
	}
	return known
}

// updateLocationLocked records the location that the catalog reports, unless a newer one is known. If the
// last takeover has failed in another location, the next one is queued at once, without the backoff.
func (m *Manager) updateLocationLocked(e *entry, location assignment.Location) {
	before := e.location
	e.location = later(e.location, location)
	if e.location != before && e.failure != nil {
		m.enqueueLocked(e, false) // not urgent
	}
}

// followLocked handles a takeover that has failed in the location that was tried. If a newer location is known, from
// err or from the catalog, and the partition is still assigned to this broker, it queues an urgent
// takeover in that location and returns true. After false, the caller counts the takeover as failed.
//
// The worker does not simply try again, because the new location may be on another volume. Each volume
// has its own queue and workers, so that one volume cannot delay the takeovers on another.
func (m *Manager) followLocked(e *entry, tried assignment.Location, err error) bool {
	var moved *storage.MovedError
	if errors.As(err, &moved) {
		e.location = later(e.location, assignment.Location{Volume: moved.Volume, Copy: int32(moved.Epoch)})
	}
	hasNewerLocation := e.location.Copy > tried.Copy
	if !hasNewerLocation || !e.wanted {
		return false
	}
	e.followed = true // the next takeover does not ask the former leader for a handover again
	m.enqueueLocked(e, true)
	return true
}

// isLost reports whether a takeover has found neither the partition in its location, nor a pointer to
// another location. An offline volume does not count, because the partition may still be on it.
func isLost(err error) bool {
	return !errors.Is(err, volumes.ErrOffline) &&
		(errors.Is(err, fs.ErrNotExist) || errors.Is(err, storage.ErrDeleted) || errors.Is(err, storage.ErrNoManifest))
}

// locate looks for a partition whose location could not be opened with the error cause. Its results are
// those of search. A slot never moves, so no volume is searched for it: a missing directory is lost
// at once, provided that Slots.Replace can make a new one.
func (m *Manager) locate(ctx context.Context, k assignment.Key, at place, location assignment.Location, cause error) error {
	if topic, is := at.(topicPlace); is {
		// A move's old directory is removed once the active controller has recorded the new one. This
		// broker's catalog may lag, and the check updates it. Its other errors leave the search to decide.
		if moved, is := errors.AsType[*storage.MovedError](m.checkAssigned(k, at, location)); is {
			return moved
		}
		return m.search(ctx, topic, location, cause)
	}
	if errors.Is(cause, errNoDirectory) && m.options.Slots.Replace != nil {
		return fmt.Errorf("%w: %w", errLostDirectory, cause)
	}
	return cause
}

// search looks on all volumes for a partition whose location could not be opened with the error cause.
// That happens when the assignment was restored from a backup that is older than the last move. It
// always returns an error:
//
//   - A storage.MovedError names a newer location in which the partition has had a leader.
//   - errLostDirectory means that the location has no directory (errNoDirectory), and that no other
//     volume has one either. It allows a repair to make an empty directory. The leader of that one
//     would remove any older directory, which may be the only copy, so every volume must have been
//     searched.
//   - Otherwise the result is cause, with notes for the operator.
func (m *Manager) search(ctx context.Context, at topicPlace, location assignment.Location, cause error) error {
	directoryMissing := errors.Is(cause, errNoDirectory)
	last := location    // the newest location so far
	searchedAll := true // every volume so far could be read
	foundAny := false   // some volume has a directory of the partition
	explained := cause  // with the notes; it decides nothing
	for _, member := range m.options.Volumes.Members() {
		volume, err := m.options.Volumes.Volume(member.Name)
		if err != nil {
			explained = fmt.Errorf("%w; volume %s cannot be searched", explained, member.Name)
			searchedAll = false
			continue // a later attempt looks there
		}
		found, err := searchVolume(ctx, volume, at)
		if err != nil {
			explained = errors.Join(explained, err)
			searchedAll = false
			continue
		}
		// A directory that has never had a leader is no location: it may be the incomplete target of a
		// failed move.
		if found.wasLed {
			last = later(last, assignment.Location{Volume: member.Name, Copy: found.ledCopy})
		}
		if found.hasDirectory {
			foundAny = true
		}
		if found.hasDirectory && directoryMissing {
			explained = fmt.Errorf("%w; volume %s has a directory of the partition: stop all brokers, and run kaas repair-volumes", explained, member.Name)
		}
	}
	if directoryMissing && searchedAll && !foundAny {
		return fmt.Errorf("%w: %w", errLostDirectory, explained)
	}
	if last.Copy == location.Copy {
		return explained
	}
	m.options.Logger.Warn().Ctx(ctx).Err(explained).Str("partition", labelOf(at.topic, at.index)).Str("volume", last.Volume).
		Msg("partition is not where the assignment has it, and was found on another volume")
	return &storage.MovedError{Volume: last.Volume, Epoch: storage.Epoch(last.Copy)}
}

// foundOnVolume is what one volume has of a partition.
type foundOnVolume struct {
	hasDirectory bool  // it has any directory, even one that a failed move has left
	wasLed       bool  // the partition has moved to one of them, and has had a leader there
	ledCopy      int32 // the copy number of the newest such directory
}

// searchVolume lists the directories of a partition on one volume.
func searchVolume(ctx context.Context, volume *storage.Volume, at topicPlace) (foundOnVolume, error) {
	var lastLed topicdir.Copy
	var exists, led bool
	// The calls may hang, so aside makes them on another goroutine, and abandons them when ctx
	// ends.
	err := aside(ctx, func() error {
		copies, err := topicdir.Copies(volume, at.directories())
		exists = slices.ContainsFunc(copies, func(c topicdir.Copy) bool { return c.Partition == at.index })
		if exists {
			lastLed, led, err = topicdir.LastLed(volume, at.directories(), at.index)
		}
		return err
	})
	if err != nil {
		return foundOnVolume{}, err // an abandoned call may still write the variables
	}
	// Copy.Of is the epoch of the leader that made the move, and so the copy number of the location.
	return foundOnVolume{hasDirectory: exists, wasLed: led, ledCopy: int32(lastLed.Of)}, nil
}
