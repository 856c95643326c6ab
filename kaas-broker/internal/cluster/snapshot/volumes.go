package snapshot

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"path/filepath"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/display"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/snapshots"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/volumes"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// A snapshot keeps deleted segments on the volume. So it needs a twentieth of the volume, but at most
// 10 GB, above the free space at which producers stop.
const (
	headroomShare = 20
	maxHeadroom   = 10e9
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

const spaceAdvice = "delete snapshots, topics or records, or enlarge the volume"

// checkSpace refuses a volume that is almost full. It makes no file call.
func (m *Manager) checkSpace(v *storage.Volume) error {
	if err := v.FullError(); err != nil {
		return refuseIfFull(err)
	}
	usage, c := v.Usage(), m.Config.Storage
	needed := min(usage.Total/headroomShare, maxHeadroom)
	if v.ID() != volumes.ClusterDir {
		needed += max(c.MinFreeBytes, usage.Total/100*int64(c.MinFreePercent))
	}
	if usage.Total > 0 && usage.Free < needed {
		return adminapi.Refuse(kerr.PolicyViolation, "volume %s has %s free, and a snapshot needs %s; %s",
			v.ID(), display.Bytes(usage.Free), display.Bytes(needed), spaceAdvice)
	}
	return nil
}

// admit is checkSpace that also counts the directories and manifests of that many partitions as used.
func (m *Manager) admit(v *storage.Volume, partitions int) error {
	if err := m.checkSpace(v); err != nil {
		return err
	}
	return refuseIfFull(v.AdmitPartitions(partitions))
}

func refuseIfFull(err error) error {
	if errors.Is(err, storage.ErrStorageFull) {
		return adminapi.Refuse(kerr.PolicyViolation, "%v; %s", err, spaceAdvice)
	}
	return err
}
