package snapshot

import (
	"context"
	"errors"
	"math"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/display"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/volumes"
	"github.com/kaas-rs/kaas/kaas-storage"
)

// A snapshot keeps deleted segments on the volume. So it needs a twentieth of the volume, but at
// most 10 GB, above the free space at which producers stop. Where links are charged, it needs a
// tenth.
const (
	headroomShare = 20
	maxHeadroom   = 10e9
	marginShare   = 10
)

const (
	spaceAdvice = "delete snapshots, topics or records, or enlarge the volume"
	quotaAdvice = "its quota counts each hard link as a copy; raise the quota to 2.5 times the data, or remove it"
)

// demand is what a snapshot, a clone or an import adds to one volume.
type demand struct {
	what            string
	written, linked int64 // bytes
}

// snapshotDemand counts all that the volume has, because finding the sizes would take a call for
// each file.
func snapshotDemand(v *storage.Volume) demand {
	usage := v.Usage()
	return demand{what: "a snapshot", linked: usage.Total - usage.Free}
}

// refreshUsage measures the free space, which the engine does only on volumes where it leads
// partitions. A volume that does not answer keeps its last figures.
func (m *Manager) refreshUsage(ctx context.Context, all []*storage.Volume) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	for _, v := range all {
		_ = m.refreshing.Run(ctx, v.Refresh)
	}
}

// floor is the free space at which producers stop.
func (m *Manager) floor(v *storage.Volume) int64 {
	if v.ID() == volumes.ClusterDir {
		return 0
	}
	c := m.Config.Storage
	return min(max(c.MinFreeBytes, v.Usage().Total/100*int64(c.MinFreePercent)), math.MaxInt64/4)
}

func headroom(v *storage.Volume) int64 { return min(v.Usage().Total/headroomShare, maxHeadroom) }

// checkSpace refuses a volume that would be almost full. It makes no file call.
func (m *Manager) checkSpace(v *storage.Volume, d demand) error {
	if err := v.FullError(); err != nil {
		return refuseIfFull(err)
	}
	usage := v.Usage()
	needed, advice := headroom(v), spaceAdvice
	if m.chargesLinks(v) {
		needed, advice = usage.Total/marginShare+d.linked, quotaAdvice
	}
	needed += m.floor(v) + d.written
	if usage.Total > 0 && usage.Free < needed {
		return adminapi.Refuse(kerr.PolicyViolation, "volume %s has %s free, and %s needs %s; %s",
			v.ID(), display.Bytes(usage.Free), d.what, display.Bytes(needed), advice)
	}
	return nil
}

// admit is checkSpace that also counts the directories and manifests of that many partitions as
// used.
func (m *Manager) admit(v *storage.Volume, d demand, partitions int) error {
	if err := m.checkSpace(v, d); err != nil {
		return err
	}
	return refuseIfFull(v.AdmitPartitions(partitions))
}

// checkCloneSpace lets a clone use a volume that is almost full, unless its links are charged.
func (m *Manager) checkCloneSpace(v *storage.Volume, linked int64) error {
	if m.chargesLinks(v) {
		return m.checkSpace(v, demand{what: "the clone", linked: linked})
	}
	return refuseIfFull(v.FullError())
}

func refuseIfFull(err error) error {
	if errors.Is(err, storage.ErrStorageFull) {
		return adminapi.Refuse(kerr.PolicyViolation, "%v; %s", err, spaceAdvice)
	}
	return err
}
