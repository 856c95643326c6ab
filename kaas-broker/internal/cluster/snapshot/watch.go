package snapshot

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/display"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/snapshots"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

const (
	// watchTime is for how long after its creation a snapshot is blamed for a loss of free space.
	watchTime     = time.Minute
	watchInterval = 500 * time.Millisecond
)

// spaceWatch has the free space below which a new snapshot is abandoned, by volume.
type spaceWatch map[*storage.Volume]int64

// newWatch allows each volume that may charge links to lose half of the margin above its floor. A
// volume with less than that margin keeps half of what it has.
func (m *Manager) newWatch(all []*storage.Volume) spaceWatch {
	w := spaceWatch{}
	for _, v := range all {
		if usage, floor := v.Usage(), m.floor(v); usage.Total > 0 && m.mayChargeLinks(v) {
			w[v] = floor + min(usage.Total/marginShare, usage.Free-floor)/2
		}
	}
	return w
}

// newImportWatch keeps half of each volume's headroom, because producers and other imports also use
// the space that was free when the download began.
func (m *Manager) newImportWatch(all []*storage.Volume) spaceWatch {
	w := spaceWatch{}
	for _, v := range all {
		if v.Usage().Total > 0 {
			w[v] = m.floor(v) + headroom(v)/2
		}
	}
	return w
}

// awaitShortage returns a refusal as soon as a volume is short of space, and nil when ctx ends.
func (m *Manager) awaitShortage(ctx context.Context, w spaceWatch) error {
	for len(w) > 0 && retry.Sleep(ctx, watchInterval) == nil {
		m.refreshUsage(ctx, slices.Collect(maps.Keys(w)))
		for v, limit := range w {
			if free := v.Usage().Free; free < limit {
				m.mu.Lock()
				known := m.linkCosts[v.ID()]
				m.linkCosts[v.ID()] = linkCost{cost: known.cost} // the next attempt measures again
				m.mu.Unlock()
				advice := spaceAdvice
				if m.mayChargeLinks(v) {
					advice = "if its quota counts hard links, as kaas check-storage shows, raise it to 2.5 times the data"
				}
				return adminapi.Refuse(kerr.PolicyViolation, "the free space of volume %s has fallen to %s; %s", v.ID(), display.Bytes(free), advice)
			}
		}
	}
	return nil
}

// watched runs work, and cancels it if a volume gets short of space.
func (a *attempt) watched(ctx context.Context, work func(context.Context) error) error {
	a.watch = a.newWatch(a.online)
	ctx, cancel := context.WithCancel(ctx)
	shortage := make(chan error, 1)
	go func() { // ends with ctx
		err := a.awaitShortage(ctx, a.watch)
		shortage <- err
		if err != nil {
			cancel()
		}
	}()
	err := work(ctx)
	cancel()
	if refusal := <-shortage; refusal != nil {
		return refusal
	}
	return err
}

// watchPublished removes the attempt's snapshot if a quota reports its links late. It watches an
// import for as long as that exists.
func (a *attempt) watchPublished(term context.Context) {
	for term.Err() == nil {
		ctx, cancel := context.WithTimeout(term, watchTime)
		shortage := a.awaitShortage(ctx, a.watch)
		cancel()
		if shortage != nil {
			a.abandon(term, shortage)
			return
		}
		if known := a.Known(); a.creation.Import == nil || known == nil || !a.isListed(*known) {
			return
		}
	}
}

func (a *attempt) isListed(list adminapi.SnapshotList) bool {
	s, found := find(list, a.creation.name)
	return found && s.Request == a.creation.Request
}

func (a *attempt) abandon(term context.Context, shortage error) {
	err := a.change(term, func(roots snapshots.Roots) error {
		if list, err := a.read(term); err != nil || !a.isListed(list) {
			return err
		}
		a.Logger.Warn().Str("snapshot", a.creation.name).AnErr("reason", shortage).Msg("new snapshot is removed, so that producers go on")
		return a.remove(term, roots, a.creation.name)
	})
	if err != nil && term.Err() == nil {
		a.Logger.Warn().Err(err).Str("snapshot", a.creation.name).Msg("cannot remove a new snapshot from a volume that is short of space")
	}
}
