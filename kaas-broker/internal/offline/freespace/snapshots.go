package freespace

import (
	"context"
	"fmt"
	"slices"

	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/snapshots"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/volumes"
)

// Snapshot is a snapshot with its size on all volumes. Its inventory is zero if it cannot be read.
type Snapshot struct {
	snapshots.Listed
	snapshots.Size
}

// Snapshots returns the snapshot with this name, or all if name is empty. It includes those that only
// some volumes have.
func (d *Directories) Snapshots(ctx context.Context, name string) (all []Snapshot, _ error) {
	err := d.withRoots(func(roots snapshots.Roots) error {
		for _, root := range roots {
			listed, err := snapshots.List(root.Dir)
			if err != nil {
				return fmt.Errorf("volume %s: %w", root.Volume, err)
			}
			for _, l := range listed {
				if name != "" && l.Name != name || slices.ContainsFunc(all, func(s Snapshot) bool { return s.Name == l.Name }) {
					continue
				}
				size, err := roots.Measure(ctx, l.Name)
				if err != nil {
					return err
				}
				all = append(all, Snapshot{l, size})
			}
		}
		return nil
	})
	return all, err
}

// DeleteSnapshot removes a snapshot from the configured volumes. The active controller, or the next
// one, removes it from the others.
func (d *Directories) DeleteSnapshot(ctx context.Context, s Snapshot) error {
	return d.withRoots(func(roots snapshots.Roots) error { return roots.Remove(ctx, s.Name) })
}

// FinishRemovals frees the space of snapshots whose removal was interrupted. No command lists those.
func (d *Directories) FinishRemovals(ctx context.Context) error {
	return d.withRoots(func(roots snapshots.Roots) error { return roots.FinishRemovals(ctx) })
}

// withRoots puts the cluster directory first: only a separate one has snapshots, and then decides.
func (d *Directories) withRoots(work func(snapshots.Roots) error) error {
	roots := snapshots.Roots{{Volume: volumes.ClusterDir, Dir: d.cluster}}
	for _, v := range d.config.AllVolumes() {
		dir, err := d.open.Dir(v.Path, ".")
		if unlessGone(err) != nil {
			return fmt.Errorf("volume %s: %w", v.Name, err)
		} else if err == nil {
			defer dir.Close()
			roots = append(roots, snapshots.Root{Volume: v.Name, Dir: dir})
		}
	}
	return work(roots)
}
