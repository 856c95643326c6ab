package snapshot

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/snapshots"
	"github.com/kaas-rs/kaas/kaas-storage"
)

const (
	// upkeepInterval is how often the controller looks for expired snapshots and for reports of damage.
	upkeepInterval = 10 * time.Second
	// A snapshot that has expired more than minDowntime before a term, while the cluster was stopped,
	// stays for downtimeGrace of that term.
	minDowntime, downtimeGrace = 10 * time.Minute, time.Hour
	// unlinkSlice is for how long a removal unlinks files, before a publication gets its turn.
	unlinkSlice = 5 * time.Second
)

// delete cancels the creation of a snapshot, and removes the published one. A large snapshot is gone
// when it returns, but its files are unlinked later.
func (m *Manager) delete(ctx context.Context, name string, o adminapi.DeleteSnapshot) error {
	checked := o.BackedUp || o.ID != ""
	canceled := !checked && m.cancelCreation(ctx, name)
	err := m.change(ctx, func(roots snapshots.Roots) error {
		if checked {
			return m.deleteChecked(ctx, roots, name, o)
		}
		// A canceled attempt, or one of an earlier controller, may still be about to publish the name.
		unfenced := roots.Fence(m.currentAttemptID())
		if err := m.remove(ctx, roots, name); err != nil || canceled {
			return cmp.Or(unfenced, err)
		}
		return nil // a full volume can refuse the fence, and this deletion frees space
	})
	if errors.Is(err, snapshots.ErrNotFound) {
		err = nil
		if !canceled {
			return errNotFound()
		}
	}
	if err == nil {
		_, _ = m.read(ctx) // the next upkeep repeats it
	}
	return err
}

func errNotFound() error {
	return adminapi.Refuse(kerr.ResourceNotFound, "there is no such snapshot; kaas snapshots lists all")
}

// checkDeletion is the dry run of delete.
func (m *Manager) checkDeletion(ctx context.Context, name string, o adminapi.DeleteSnapshot) error {
	list, err := m.List(ctx, adminapi.SnapshotQuery{})
	if err = cmp.Or(err, checkID(list, name, o.ID)); err != nil {
		return err
	}
	if o.BackedUp {
		return m.withRoots(ctx, m.requestChecks, func(roots snapshots.Roots) error {
			_, err := findBackedUp(roots, list, name)
			return err
		})
	}
	isRunning := func(c adminapi.SnapshotCreation) bool { return c.Name == name && c.Activity != "" }
	if _, found := find(list, name); !found && !slices.ContainsFunc(list.Creations, isRunning) {
		return errNotFound()
	}
	return nil
}

// findBackedUp refuses only proven loss: a volume that is offline now may have been copied whole.
func findBackedUp(roots snapshots.Roots, list adminapi.SnapshotList, name string) (adminapi.Snapshot, error) {
	s, found := find(list, name)
	if !found {
		return s, adminapi.Refuse(kerr.ResourceNotFound, "it has expired or was deleted, so its backup may be incomplete")
	}
	if s.Import {
		return s, errImport()
	}
	err := roots.Read(name, func(*snapshots.Snapshot) error { return nil })
	if mismatch, damaged := errors.AsType[*snapshots.MismatchError](err); damaged && s.Error == "" {
		s.Error = mismatch.Error()
	}
	if s.Error != "" {
		return s, adminapi.Refuse(kerr.InvalidRequest, "it cannot be restored, so it counts as no backup: %s", s.Error)
	}
	return s, nil
}

// checkID refuses a snapshot that has replaced the one that the client means.
func checkID(list adminapi.SnapshotList, name, id string) error {
	if s, found := find(list, name); found && id != "" && s.ID != id {
		return adminapi.Refuse(kerr.ResourceNotFound, "another snapshot has replaced the one with this id, so a copy may be a mix of both")
	}
	return nil
}

// deleteChecked is the part of delete that runs in turn, for a request with an id or a backup.
func (m *Manager) deleteChecked(ctx context.Context, roots snapshots.Roots, name string, o adminapi.DeleteSnapshot) error {
	list, err := m.read(ctx)
	if err != nil {
		return err
	}
	if s, _ := find(list, name); s.ID != o.ID {
		if repeated, err := m.isConfirmed(o); repeated || err != nil {
			return err
		}
	}
	if err := checkID(list, name, o.ID); err != nil {
		return err
	}
	if o.BackedUp {
		s, err := findBackedUp(roots, list, name)
		if err == nil {
			err = m.recordBackup(roots, s, o.SameFileSystem)
		}
		if err != nil {
			return err
		}
	}
	return m.remove(ctx, roots, name)
}

// remove leaves the files that it cannot unlink in time to a sweep.
func (m *Manager) remove(ctx context.Context, roots snapshots.Roots, name string) error {
	slice, cancel := context.WithTimeout(ctx, unlinkSlice)
	defer cancel()
	err := roots.Remove(slice, name)
	if err != nil && !errors.Is(err, snapshots.ErrNotFound) {
		m.requestSweep()
	}
	if errors.Is(err, context.DeadlineExceeded) { // only the unlinking watches the context
		return nil
	}
	return err
}

// earlier and later distrust this machine's clock, so that a wrong one expires no snapshot early, and
// makes no backup look recent.
func (m *Manager) earlier() time.Time { return m.Stores.Slots.Volume.Earlier(m.Now()) }
func (m *Manager) later() time.Time   { return m.Stores.Slots.Volume.Later(m.Now()) }

func (m *Manager) requestSweep() {
	select {
	case m.sweepDue <- struct{}{}:
	default:
	}
}

// maintain runs until ctx ends. It sweeps when a term begins, after attempts, and when a volume has
// come back, on which a removal may have been missed.
func (m *Manager) maintain(ctx context.Context) {
	ticker := time.NewTicker(upkeepInterval)
	defer ticker.Stop()
	var swept []*storage.Volume
	began := time.Now()
	m.finishReplacement(ctx)
	for failing := false; ctx.Err() == nil; {
		err := errors.Join(m.expire(ctx, time.Since(began)), m.expireBackup(ctx), m.checkDamage(ctx))
		if online := m.volumes(); !slices.Equal(online, swept) {
			unswept := m.sweep(ctx)
			err = errors.Join(err, unswept)
			if unswept == nil {
				swept = online
			}
		}
		if err != nil && !failing && ctx.Err() == nil {
			m.Logger.Warn().Err(err).Msg("cannot read or remove snapshots; retrying")
		}
		failing = err != nil
		select {
		case <-ctx.Done():
		case <-ticker.C:
		case <-m.sweepDue:
			swept = nil
		}
	}
}

// expire removes the expired snapshots. term is how long this controller has been active.
func (m *Manager) expire(ctx context.Context, term time.Duration) error {
	isDue := func(s adminapi.Snapshot) bool {
		return m.hasExpired(s) && (term >= downtimeGrace || m.earlier().Sub(s.Expires) <= term+minDowntime)
	}
	list, err := m.read(ctx)
	if err != nil || !slices.ContainsFunc(list.Snapshots, isDue) {
		return err
	}
	err = m.change(ctx, func(roots snapshots.Roots) error {
		list, err := m.read(ctx) // a creation may have replaced one meanwhile
		for _, s := range list.Snapshots {
			if err == nil && isDue(s) {
				m.Logger.Info().Str("snapshot", s.Name).Msg("snapshot has expired, and is removed")
				err = m.remove(ctx, roots, s.Name)
			}
		}
		return err
	})
	_, unread := m.read(ctx)
	return errors.Join(err, unread)
}

// hasExpired is false for an unreadable snapshot, which a later release may have written.
func (m *Manager) hasExpired(s adminapi.Snapshot) bool {
	return s.Error == "" && !m.earlier().Before(s.Expires)
}

// sweep removes the remains of attempts, clones and removals.
func (m *Manager) sweep(ctx context.Context) error {
	for {
		err := m.change(ctx, func(roots snapshots.Roots) error {
			slice, cancel := context.WithTimeout(ctx, unlinkSlice)
			defer cancel()
			keep := m.currentAttemptID()
			return errors.Join(m.sweepClones(slice, roots), roots.Sweep(slice, keep))
		})
		if !errors.Is(err, context.DeadlineExceeded) || ctx.Err() != nil {
			return err
		}
	}
}
