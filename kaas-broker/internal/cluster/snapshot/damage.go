package snapshot

import (
	"context"
	"errors"
	"slices"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/snapshots"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/topicdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// checkDamage reads the reports of `kaas snapshots verify --records`. It removes those whose file the
// live partition no longer has: a repair writes segments under new names. While there are snapshots,
// which may still have that file, it keeps them for clones. It also keeps them during a clone, whose
// reports are written before its topic exists.
func (m *Manager) checkDamage(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, upkeepInterval)
	defer cancel()
	var present []snapshots.Damage
	err := m.withRoots(ctx, m.checking, func(roots snapshots.Roots) error {
		for _, root := range roots {
			reports, err := snapshots.ListDamage(root.Dir)
			if err != nil {
				return err
			}
			m.mu.Lock()
			keep := m.cloneID != uuid.Nil || m.known == nil || len(m.known.Snapshots) > 0
			m.mu.Unlock()
			for _, d := range reports {
				if row, known := m.Assignments.Current().Topic(d.TopicID); known && row.State == assignment.SoftDeleted {
					continue // it shows again after an undeletion
				}
				if m.mayBeLive(d) {
					present = append(present, d)
				} else if !keep && m.Stores.Claim.Check() == nil { // a replaced controller lacks new topics
					_ = snapshots.RemoveDamage(root.Dir, d) // the next check repeats it
				}
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.damage = present
	return nil
}

// inheritDamage repeats the reports about the source's files for the clone, which links those files.
func (b *cloneBuilder) inheritDamage(root snapshots.Root) error {
	if b.request.Import != nil { // its files are verified copies
		return nil
	}
	reports, err := snapshots.ListDamage(root.Dir)
	for _, d := range reports {
		if slices.ContainsFunc(b.source.partitions, d.IsIn) {
			b.noteDamaged(d.Partition)
			d.Topic, d.TopicID = b.clone.Dirs.Name, b.clone.Dirs.ID
			err = errors.Join(err, snapshots.WriteDamage(root.Dir, d))
		}
	}
	return err
}

func (b *cloneBuilder) noteDamaged(partition int32) {
	b.noting.Lock()
	defer b.noting.Unlock()
	if i, found := slices.BinarySearch(b.result.Damaged, partition); !found {
		b.result.Damaged = slices.Insert(b.result.Damaged, i, partition)
	}
}

// mayBeLive reports whether the live partition has the damaged file, or cannot be read now.
func (m *Manager) mayBeLive(d snapshots.Damage) bool {
	dir, err := m.openPartition(d.TopicID, d.Partition)
	if err != nil {
		return !errors.Is(err, errNoPartition)
	}
	defer dir.Close()
	entries, err := dir.List()
	return err != nil || slices.ContainsFunc(entries, func(e vfs.Entry) bool { return e.Name == d.File }) && !d.DiffersFrom(dir)
}

var errNoPartition = errors.New("the partition has been deleted")

func (m *Manager) openPartition(topic uuid.UUID, index int32) (vfs.Dir, error) {
	if topic == uuid.Nil && index >= 0 && int(index) < m.Stores.Slots.Count() {
		return m.Stores.Slots.OpenSlot(int(index))
	}
	row, known := m.Assignments.Current().Topic(topic)
	if !known || row.State == assignment.Deleting || index < 0 || int(index) >= len(row.Partitions) {
		return nil, errNoPartition
	}
	location := row.Partitions[index].Location()
	v, err := m.Stores.Volumes.Volume(location.Volume)
	if err != nil {
		return nil, err
	}
	return topicdir.OpenPartition(v, topicdir.Topic{Name: row.Name, ID: row.ID}, index, storage.Epoch(location.Copy))
}
