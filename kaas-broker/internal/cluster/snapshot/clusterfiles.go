package snapshot

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/remoteowner"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/snapshots"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/epochfile"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// writeClusterFiles writes what a restore needs of the cluster directory. The key of the brokers is
// left out: the restored cluster makes its own, so its brokers cannot join the original.
func (a *attempt) writeClusterFiles(ctx context.Context, root vfs.Dir) (written []snapshots.File, _ error) {
	files, err := a.clusterFiles(ctx)
	if err != nil {
		return nil, fmt.Errorf("read the cluster directory: %w", err)
	}
	directory, err := snapshots.OpenAttempt(root, a.id.ID)
	if err != nil {
		return nil, err
	}
	defer directory.Close()
	for _, name := range slices.Sorted(maps.Keys(files)) {
		file, err := directory.WriteClusterFile(name, files[name])
		if err != nil {
			return nil, err
		}
		written = append(written, file)
	}
	return written, nil
}

// clusterFiles are by path. The counters are read after the instant, so they are above every number in
// the snapshot.
func (a *attempt) clusterFiles(ctx context.Context) (map[string][]byte, error) {
	files, err := a.Stores.Cluster.SnapshotFiles()
	if err != nil {
		return nil, err
	}
	epoch := a.assignment.Epoch
	files[epochfile.Kind("assignment").Name(epoch)], err = a.linkedAssignment().Encode()
	if err != nil {
		return nil, err
	}
	files[epochfile.Kind("users").Name(epoch)], err = a.policy.Encode()
	if err != nil {
		return nil, err
	}
	name, layout, err := a.Stores.Slots.Layout()
	if err != nil {
		return nil, err
	}
	files[name] = layout
	tokens, err := remoteowner.Site{Dir: a.Stores.Cluster}.Paths(ctx)
	for _, path := range tokens {
		files[path] = nil
	}
	return files, err
}

// linkedAssignment is the assignment of the instant, with the volumes and leader epochs of the linked
// leaderships. The controller learns of a move or a takeover only after it has happened.
func (a *attempt) linkedAssignment() *assignment.Assignment {
	update := func(k assignment.Key, row *assignment.Partition) {
		l, linked := a.chosen[k]
		if !linked {
			return
		}
		row.Epoch = max(row.Epoch, l.Epoch)
		if !k.IsSlot() && l.Location != row.Location() {
			row.Volume, row.Copy = l.Location.Volume, l.Location.Copy
		}
		if row.Volume == assignment.DefaultVolume {
			row.Volume = ""
		}
		if row.Target == l.Location.Volume {
			row.Target = ""
		}
	}
	return a.assignment.Edit(func(d *assignment.Draft) {
		for _, t := range a.assignment.Topics() {
			t = t.Clone()
			for i := range t.Partitions {
				update(assignment.Key{Topic: t.ID, Partition: int32(i)}, &t.Partitions[i])
			}
			d.Put(t)
		}
		slots := slices.Clone(d.Slots())
		for i := range slots {
			update(assignment.SlotKey(int32(i)), &slots[i])
		}
		d.SetSlots(slots)
	})
}
