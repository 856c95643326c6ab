package snapshot

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/backupstate"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/snapshots"
)

// List reads the snapshots from the volume of the cluster directory.
func (m *Manager) List(ctx context.Context, query adminapi.SnapshotQuery) (adminapi.SnapshotList, error) {
	m.finishReplacement(ctx)
	// The creations are read first, so that the snapshot of a finished one is in the list.
	creations := m.describeCreations()
	list, err := m.read(ctx)
	if err != nil {
		return list, err
	}
	list.Creations = creations
	if !query.Sizes || len(list.Snapshots) == 0 {
		return list, nil
	}
	exclusive, err := m.awaitSizes(ctx)
	list.Snapshots, list.Measuring = withSizes(list.Snapshots, exclusive), exclusive == nil
	return list, err
}

// finishReplacement keeps the first lists of a term from lacking both snapshots of a replacement that
// the last controller has begun. After a failure, a sweep finishes it.
func (m *Manager) finishReplacement(ctx context.Context) {
	if m.replacementsChecked.Load() {
		return
	}
	var pending bool
	err := m.onFirstRoot(ctx, func(root snapshots.Root) (err error) {
		pending, err = root.HasReplacement(m.currentAttemptID())
		return err
	})
	if err == nil && pending {
		m.Stores.Volumes.AwaitOpening(ctx)
		err = m.change(ctx, func(roots snapshots.Roots) error { return roots.FinishReplacements(m.currentAttemptID()) })
	}
	if err == nil {
		m.replacementsChecked.Store(true)
	}
}

// read also updates Known. It needs no other volume, so a hanging one does not delay it.
func (m *Manager) read(ctx context.Context) (adminapi.SnapshotList, error) {
	list := adminapi.SnapshotList{Snapshots: []adminapi.Snapshot{}}
	var backups backupstate.State
	var listed []snapshots.Listed
	err := m.onVolumes(ctx, m.reading, m.volumes()[:1], func(roots snapshots.Roots) (err error) {
		if backups, err = backupstate.Read(m.Stores.Cluster.Root()); err == nil {
			listed, err = snapshots.List(roots[0].Dir)
		}
		return err
	})
	if err != nil {
		return list, err
	}
	for _, l := range listed {
		list.Snapshots = append(list.Snapshots, m.describe(l))
	}
	slices.SortStableFunc(list.Snapshots, func(a, b adminapi.Snapshot) int { return a.Created.Compare(b.Created) })
	list.LastBackup, list.Backup = backups.LastBackup, m.describeBackups(backups)
	m.mu.Lock()
	defer m.mu.Unlock()
	m.known = new(list)
	return list, nil
}

func (m *Manager) describe(l snapshots.Listed) adminapi.Snapshot {
	if l.Err != nil {
		return adminapi.Snapshot{Name: l.Name, Directories: []string{m.directory(m.Stores.Slots.Volume.ID(), l.Name)}, Error: l.Err.Error()}
	}
	i := l.Inventory
	s := adminapi.Snapshot{
		Name: l.Name, ID: i.ID, Created: i.Created, Expires: i.Expires, Partitions: i.Partitions, Bytes: i.Bytes, Missing: i.Missing,
		RemoteTopics: i.RemoteTopics, RemoteDeleteDelayMs: i.RemoteDeleteDelayMs, Import: i.Import,
	}
	s.Request, _, _ = strings.Cut(i.ID, idSeparator)
	for _, v := range i.Volumes {
		s.Directories = append(s.Directories, cmp.Or(m.directory(v.Name, l.Name), snapshots.Path("<volume "+v.Name+">", l.Name)))
	}
	return s
}

func find(list adminapi.SnapshotList, name string) (adminapi.Snapshot, bool) {
	if i := slices.IndexFunc(list.Snapshots, func(s adminapi.Snapshot) bool { return s.Name == name }); i >= 0 {
		return list.Snapshots[i], true
	}
	return adminapi.Snapshot{}, false
}
