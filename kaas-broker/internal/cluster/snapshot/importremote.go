package snapshot

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/remoteowner"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/snapshots"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/logtool"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

const (
	// ownershipTimeout covers the wait of a controller whose brokers have just started.
	ownershipTimeout = 2 * remoteowner.QuietPeriod
	purgeInterval    = 30 * time.Second
	// latePuts is for how long the uploads of a removed import may still arrive.
	latePuts = time.Hour
)

// NeedsRemoteStore reports whether an import waits for the ownership of the store. A cluster
// without tiered topics would otherwise never acquire it.
func (m *Manager) NeedsRemoteStore() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	c := m.runningLocked()
	return c != nil && c.Import != nil && c.Import.Remote
}

// ownsStore returns false without an error while the ownership may still come.
func (m *Manager) ownsStore() (bool, error) {
	if m.RemoteOwner == nil || m.Config.RemoteStorage.URL == "" {
		return false, adminapi.Refuse(kerr.PolicyViolation, "the backup has remote records, and the brokers run without --remote-storage")
	}
	state, err := m.RemoteOwner.Status()
	if state != remoteowner.OK && err != nil {
		return false, adminapi.Refuse(kerr.PolicyViolation, "this cluster cannot write to its remote store: %v", err)
	}
	return m.RemoteOwner.OK(), nil
}

func (a *attempt) awaitOwnership(ctx context.Context) error {
	for deadline := time.Now().Add(ownershipTimeout); time.Now().Before(deadline); {
		if owns, err := a.ownsStore(); owns || err != nil {
			return err
		}
		a.reportf("waiting for the ownership of the remote store")
		if err := retry.Sleep(ctx, time.Second); err != nil {
			return err
		}
	}
	return adminapi.Refuse(kerr.PolicyViolation, "this cluster does not own its remote store; see kaas status")
}

// useReservation follows setCloneID, so a purge either sees that id or has seen the import's
// removal.
func (b *cloneBuilder) useReservation(ctx context.Context, root snapshots.Root) error {
	if err := b.awaitOwnership(ctx); err != nil {
		return err
	}
	err := root.UseReservation(snapshots.Reservation{Import: b.request.Snapshot, Topic: b.request.Target, ID: b.request.Import.ID})
	if errors.Is(err, snapshots.ErrReservation) {
		return adminapi.Refuse(kerr.DuplicateResource, "%v", err)
	}
	return err
}

// checkRemote compares an imported partition with the listing of its new prefix. It returns the log
// start that the client has accepted, and whether the partition needs remote segments from there
// on.
func (b *cloneBuilder) checkRemote(ctx context.Context, p snapshots.Located) (start int64, tiered bool, _ error) {
	dir, err := b.source.snapshot.OpenPartition(p)
	if err != nil {
		return 0, false, err
	}
	defer dir.Close()
	log, err := logtool.InspectFiles(dir)
	if err != nil {
		return 0, false, err
	}
	var listed []logtool.RemoteSegment
	if id := b.request.Import.ID; id != uuid.Nil && log.Remote != nil {
		prefix := storage.RemotePrefix(b.Stores.Cluster.ClusterID(), b.request.Target, id.String(), p.Index)
		if listed, err = logtool.ListRemoteSegments(ctx, b.RemoteOwner.Store(), prefix); err != nil {
			return 0, false, fmt.Errorf("list its remote segments: %w", err)
		}
	}
	start, segments := log.ReadableWith(listed)
	if start > max(log.LogStart, b.request.Import.Starts[p.Index]) {
		return 0, false, adminapi.Refuse(kerr.PolicyViolation, "the brokers' remote store lacks records below offset %d; "+
			"give the command the same --remote-storage", start)
	}
	return start, len(segments) > 0, nil
}

// purge deletes the objects of reserved ids that have become no topic, until ctx ends. It has its
// own goroutine, so that an outage of the store delays no removal of a snapshot.
func (m *Manager) purge(ctx context.Context) {
	if m.RemoteOwner == nil || m.Config.RemoteStorage.URL == "" {
		return
	}
	purged := map[snapshots.Reservation]time.Time{}
	for failing := false; retry.Sleep(ctx, purgeInterval) == nil; {
		var ended []snapshots.Reservation
		err := m.onFirstRoot(ctx, func(root snapshots.Root) (err error) {
			_, ended, err = root.Reservations()
			return err
		})
		if err == nil {
			maps.DeleteFunc(purged, func(r snapshots.Reservation, _ time.Time) bool { return !slices.Contains(ended, r) })
			for _, r := range ended {
				err = errors.Join(err, m.purgeReserved(ctx, r, purged))
			}
		}
		if err != nil && !failing && ctx.Err() == nil {
			m.Logger.Warn().Err(err).Msg("cannot remove the remote objects of an unfinished restore; retrying")
		}
		failing = err != nil
	}
}

// purgeReserved purges a prefix at once, and again after latePuts. Then it forgets the id.
//
// The reservation is removed last, so an interrupted purge is repeated. No controller can add the
// topic any more: see hasEnded.
func (m *Manager) purgeReserved(ctx context.Context, r snapshots.Reservation, purged map[snapshots.Reservation]time.Time) error {
	first, again := purged[r]
	if again && time.Since(first) < latePuts {
		return nil
	}
	ended, added, err := m.hasEnded(ctx, r.ID, m.Stores.Claim.Check)
	if !ended {
		return err
	}
	if !added {
		if err := m.RemoteOwner.Purge(ctx, storage.RemoteTopicPrefix(m.Stores.Cluster.ClusterID(), r.Topic, r.ID.String())); err != nil {
			return err
		}
		if !again {
			purged[r] = time.Now()
			return nil
		}
	}
	return m.onFirstRoot(ctx, func(root snapshots.Root) error { return root.RemoveReservation(r) })
}
