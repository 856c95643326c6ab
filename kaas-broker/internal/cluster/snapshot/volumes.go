package snapshot

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"path/filepath"
	"slices"

	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/snapshots"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/volumes"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// volumes lists the online volumes, first the one with the cluster directory.
func (m *Manager) volumes() []*storage.Volume {
	first := m.Stores.Slots.Volume
	return append([]*storage.Volume{first}, slices.DeleteFunc(m.Stores.Online(), func(v *storage.Volume) bool { return v == first })...)
}

func (m *Manager) onVolumes(ctx context.Context, call vfs.BoundedCall, all []*storage.Volume, work func(snapshots.Roots) error) error {
	claim := func() error { return cmp.Or(m.Stores.Claim.Check(), context.Cause(ctx)) }
	return call.Run(ctx, func() error {
		var roots snapshots.Roots
		for _, v := range all {
			dir, err := v.OpenDir(".")
			if err != nil {
				return fmt.Errorf("volume %s: %w", v.ID(), err)
			}
			defer dir.Close()
			roots = append(roots, snapshots.Root{Volume: v.ID(), Dir: dir, Claim: claim})
		}
		return work(roots)
	})
}

// onFirstRoot reads the volume of the cluster directory, so no other volume that hangs delays it.
func (m *Manager) onFirstRoot(ctx context.Context, work func(snapshots.Root) error) error {
	return m.onVolumes(ctx, m.reading, m.volumes()[:1], func(roots snapshots.Roots) error { return work(roots[0]) })
}

// directory is the path of a snapshot on a volume, or "" if this broker does not know the volume. It
// is absolute, because the client has another working directory.
func (m *Manager) directory(volume, name string) string {
	root := m.Config.ClusterDir
	if volume != volumes.ClusterDir {
		member, known := m.Stores.Volumes.Member(volume)
		if !known {
			return ""
		}
		root = member.Path
	}
	if absolute, err := filepath.Abs(root); err == nil && !path.IsAbs(root) {
		root = absolute
	}
	return snapshots.Path(root, name)
}
