package snapshot

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/formats"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/snapshots"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
)

// An import expires after a day, plus the time for a slow download. Only a killed command leaves it
// so long.
const (
	importLifetime     = 24 * time.Hour
	slowBytesPerSecond = 5e6
	// maxImportBytes keeps sums from overflowing.
	maxImportBytes = 1 << 50
)

// publishImport is an attempt to publish an import. It is a snapshot without partitions, so every
// release with snapshots lists, expires and deletes it.
func (a *attempt) publishImport(ctx context.Context, request adminapi.NewImport) (err error) {
	a.online, err = a.importVolumes(request)
	if err != nil {
		return err
	}
	if err := a.measureSpace(ctx); err != nil {
		return err
	}
	if err := a.checkImport(request); err != nil {
		return err
	}
	if request.Remote {
		if err := a.awaitOwnership(ctx); err != nil {
			return err
		}
	}
	inventory := snapshots.Inventory{
		Name: a.creation.name, ID: a.id.ID, ClusterID: a.Stores.Cluster.ClusterID(), Created: a.earlier().UTC(), Import: true,
	}
	for _, v := range a.online {
		inventory.Volumes = append(inventory.Volumes, snapshots.Volume{Name: v.ID()})
		inventory.Bytes += a.importBytes(request, v)
	}
	inventory.Expires = a.later().Add(importLifetime + time.Duration(inventory.Bytes/slowBytesPerSecond)*time.Second).UTC()
	a.watch = a.newImportWatch(a.online)
	return a.onRoots(ctx, func(roots snapshots.Roots) error {
		if err := roots.Prepare(a.id.ID); err != nil {
			return err
		}
		return roots.Publish(inventory, false)
	})
}

// importVolumes returns the cluster directory's volume, and then the others that the import needs.
func (m *Manager) importVolumes(request adminapi.NewImport) ([]*storage.Volume, error) {
	online := m.volumes()
	for _, name := range slices.Sorted(maps.Keys(request.Bytes)) {
		switch _, known := m.Stores.Volumes.Member(name); {
		case request.Bytes[name] < 0 || request.Bytes[name] > maxImportBytes:
			return nil, adminapi.Refuse(kerr.InvalidRequest, "an import cannot have %d bytes", request.Bytes[name])
		case name == "":
		case !known:
			var names []string
			for _, member := range m.Stores.Volumes.Members() {
				names = append(names, member.Name)
			}
			return nil, adminapi.Refuse(kerr.LogDirNotFound, "this cluster has no volume %s; choose one of %s with --volume OLD=NEW", name, strings.Join(names, ", "))
		case !slices.ContainsFunc(online, func(v *storage.Volume) bool { return v.ID() == name }):
			return nil, adminapi.Refuse(kerr.PolicyViolation, "volume %s is offline; see kaas status", name)
		}
	}
	return append(online[:1:1], slices.DeleteFunc(online[1:], func(v *storage.Volume) bool {
		_, needed := request.Bytes[v.ID()]
		return !needed
	})...), nil
}

func (m *Manager) importBytes(request adminapi.NewImport, v *storage.Volume) int64 {
	if v == m.Stores.Slots.Volume {
		return request.Bytes[v.ID()] + request.Bytes[""]
	}
	return request.Bytes[v.ID()]
}

// checkImport refuses what the clones would refuse after the download.
func (m *Manager) checkImport(request adminapi.NewImport) error {
	volumes, err := m.importVolumes(request)
	if err != nil {
		return err
	}
	if err := checkLevel(clusterdir.Level(request.FormatLevel)); err != nil {
		return err
	}
	for _, v := range volumes {
		bytes := m.importBytes(request, v)
		if err := m.checkSpace(v, demand{"the restore", bytes, bytes}); err != nil {
			return err
		}
	}
	if request.Remote {
		_, err = m.ownsStore()
	}
	return err
}

func checkLevel(backup clusterdir.Level) error {
	if backup > formats.Level {
		return adminapi.Refuse(kerr.PolicyViolation, "the backup has format level %d, and this cluster has %d; upgrade the brokers first", backup, formats.Level)
	}
	return nil
}

// readContent runs work on a published snapshot, or on the copy of a backup in an import.
func readContent(published *snapshots.Snapshot, request adminapi.CloneTopic, work func(*snapshots.Snapshot) error) error {
	switch isImport := published.Inventory.Import; {
	case isImport && request.Import != nil:
		return published.ReadImported(work)
	case isImport:
		return errImport()
	case request.Import != nil:
		return adminapi.Refuse(kerr.InvalidRequest, "snapshot %s is no import", request.Snapshot)
	}
	return work(published)
}

func errImport() error {
	return adminapi.Refuse(kerr.InvalidRequest, "it is not a snapshot of this cluster, but holds the files of a kaas topics restore")
}
