package repair

import (
	"context"
	"errors"
	"fmt"
	"io/fs"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/snapshots"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/stores"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
	"github.com/kaas-rs/kaas/kaas-storage/logtool"
	"github.com/kaas-rs/kaas/kaas-storage/topicdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// fenceLeaders keeps frozen brokers from acknowledging anything on the configured volumes. It is for
// a command that does not take the partitions over, as a repair does.
func fenceLeaders(ctx context.Context, o stores.Options, s *stores.Stores) error {
	listed, err := assignment.Read(s.Cluster.Root())
	if err != nil {
		return s.ClusterDirError(err)
	}
	var slots []string
	for number := range max(len(listed.Slots), slot.DefaultCount) { // a single broker lists none
		slots = append(slots, stores.SlotPath(number))
	}
	if err := fenceLogs(ctx, s.Cluster.Root(), slots); err != nil {
		return s.ClusterDirError(err)
	}
	for _, v := range o.Config.AllVolumes() {
		root, err := o.OpenBare(v, false)
		if err == nil {
			err = errors.Join(fenceLogs(ctx, root, partitionsOn(v, listed)), root.Close())
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("volume %s: %w", v.Name, err)
		}
	}
	return nil
}

func partitionsOn(v config.Volume, listed *assignment.Assignment) (paths []string) {
	for _, t := range listed.Topics() {
		for index, p := range t.Partitions {
			if location := p.Location(); t.State == assignment.Live && location.Volume == v.Name {
				paths = append(paths, topicdir.PartitionPath(topicdir.Topic{Name: t.Name, ID: t.ID}, int32(index), storage.Epoch(location.Copy)))
			}
		}
	}
	return paths
}

func fenceLogs(ctx context.Context, root vfs.Dir, paths []string) error {
	for _, path := range paths {
		dir, err := snapshots.OpenPath(root, path)
		if err == nil {
			err = errors.Join(clusterdir.FenceLog(ctx, dir), dir.Close())
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("fence the leader of %s: %w", path, err)
		}
	}
	return logtool.FenceJournals(root)
}
