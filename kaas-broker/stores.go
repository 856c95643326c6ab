package broker

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/volumes"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// volumeID names the data directory among the volumes, clusterVolumeID a cluster directory that lies
// beside it.
const (
	volumeID        = assignment.DefaultVolume
	clusterVolumeID = volumes.ClusterDir
)

// stores are the places where a broker keeps things: topics on a volume, everything else in the
// cluster directory.
type stores struct {
	volumes *volumes.Pool   // that topics lie on
	volume  *storage.Volume // the default one of them
	cluster *clusterdir.Dir
	// openClusterDir opens a new handle to the cluster directory.
	openClusterDir func() (vfs.Dir, error)

	epoch       storage.Epoch // of the claim on the cluster directory
	slots       vfs.Dir       // of the coordinator, in the cluster directory
	slotCount   int
	slotsOn     *storage.Volume // where that lies: volume, or one of its own with its own room and calls
	clusterPath string          // of the cluster directory on slotsOn; empty for its root
	closeable   []vfs.FS
	mounts      mounts
	calls       volumeCalls
}

// slowStart is after how long a start says in the log that it waits for the file system.
const slowStart = 10 * time.Second

// openStores opens, and in single mode claims, both places. The cluster directory is claimed before
// anything else is touched, so that of two processes started on one directory the first is fenced
// as a whole, before it loses single partitions.
func openStores(ctx context.Context, o Options) (*stores, error) {
	s := &stores{}
	late := time.AfterFunc(slowStart, func() {
		o.Logger.Warn().Str("data_dir", o.Config.DataDir).Str("cluster_dir", o.Config.ClusterDir).
			Msg("the file system has not answered yet, and clients are served when it has; is its server there?")
	})
	defer late.Stop()
	if err := s.open(ctx, o); err != nil {
		return nil, errors.Join(explainAccess(err, o.Config), s.close())
	}
	return s, nil
}

func (s *stores) open(ctx context.Context, o Options) error {
	c := o.Config
	data, cluster, path, err := s.fileSystems(o)
	if err != nil {
		return err
	}
	s.openClusterDir = func() (vfs.Dir, error) { return cluster.OpenDir(path) }
	if s.cluster, err = openClusterDir(ctx, o, data, cluster, path); err != nil {
		return err
	}
	if err := checkFencing(o, s.cluster.Root()); err != nil {
		return fmt.Errorf("cluster directory %s: %w", c.ClusterDir, err)
	}
	if c.Mode == config.ModeSingle {
		if err := refuseCluster(s.cluster.Root()); err != nil {
			return fmt.Errorf("cluster directory %s: %w", c.ClusterDir, err)
		}
		if err := s.claim(ctx); err != nil {
			return fmt.Errorf("cluster directory %s: %w", c.ClusterDir, err)
		}
	}
	if liesApart(c) {
		if err := refuseEmpty(data, s.cluster.Root()); errors.Is(err, ErrNotMounted) {
			return fmt.Errorf("data directory %s is empty, and cluster directory %s has topics: %w", c.DataDir, c.ClusterDir, err)
		} else if err != nil {
			return fmt.Errorf("data directory %s: %w", c.DataDir, err)
		}
	}
	options := storage.VolumeOptions{ClusterID: s.cluster.ClusterID(), ID: volumeID, Reserve: c.Storage.ReserveBytes, AllowUnsafe: c.Storage.AllowUnsafe}
	if c.Mode == config.ModeDev {
		options.Reserve, options.Relieve = 0, true // a reserve would only take memory
	} else {
		options.MinFree, options.MinFreePercent = c.Storage.MinFreeBytes, c.Storage.MinFreePercent
	}
	if s.volume, err = storage.OpenVolume(data, options); errors.Is(err, storage.ErrForeignVolume) {
		return fmt.Errorf("data directory %s does not belong to cluster directory %s: %w", c.DataDir, c.ClusterDir, err)
	} else if err != nil {
		return fmt.Errorf("data directory %s: %w", c.DataDir, err)
	}
	s.volumes = volumes.New(volumes.Options{
		Members: c.AllVolumes(), Default: s.volume, Volume: options, Cluster: s.cluster, Logger: o.Logger,
		Open: func(v config.Volume) (vfs.FS, error) { return s.openVolume(o, v) },
	})
	var nested bool
	s.slotsOn = s.volume
	if s.clusterPath, nested = s.nestedPath(c, data, path); !nested {
		options.ID, options.MinFree, options.MinFreePercent = clusterVolumeID, 0, 0
		if s.slotsOn, err = storage.OpenVolume(cluster, options); err != nil {
			return fmt.Errorf("cluster directory %s: %w", c.ClusterDir, err)
		}
	}
	if c.Mode == config.ModeCluster {
		return nil // the controller makes the slots
	}
	if s.slotCount, err = s.makeSlots(slot.DefaultCount); err == nil {
		err = s.openSlots(s.slotCount)
	}
	if err != nil {
		return fmt.Errorf("cluster directory %s: %w", c.ClusterDir, err)
	}
	return nil
}

// liesApart reports whether the cluster directory is outside of the data directory, and so, for all
// that is known, on another volume.
func liesApart(c *config.Config) bool {
	if c.Mode == config.ModeDev || c.ClusterDir == "" {
		return false
	}
	inside, err := filepath.Rel(c.DataDir, c.ClusterDir)
	return err != nil || !filepath.IsLocal(inside)
}

// nestedPath returns the cluster directory's path on the data volume, if it is part of that volume.
// Behind a link or on another mount it is not: its journal needs that file system's claim check.
// opened is its path on the file system that it was opened from.
func (s *stores) nestedPath(c *config.Config, data vfs.FS, opened string) (path string, nested bool) {
	if liesApart(c) {
		return "", false
	}
	if opened != "." {
		return opened, true // in memory
	}
	inside, _ := filepath.Rel(c.DataDir, c.ClusterDir) // liesApart has checked it
	if inside == "." {
		return "", true
	}
	path = filepath.ToSlash(inside)
	dir, err := data.OpenDir(path)
	if err != nil {
		return "", false
	}
	_ = dir.Close()
	if !s.mounts.same(mountedVolume{volumeID, c.DataDir}, mountedVolume{clusterVolumeID, c.ClusterDir}) {
		return "", false
	}
	return path, true
}

// openVolumes are those that can be used now: of topics, and that of the cluster directory if it is
// another.
func (s *stores) openVolumes() []*storage.Volume {
	var all []*storage.Volume
	for _, m := range s.volumes.Members() {
		if v, err := s.volumes.Volume(m.Name); err == nil {
			all = append(all, v)
		}
	}
	if s.slotsOn != s.volume {
		all = append(all, s.slotsOn)
	}
	return all
}

// isFull reports whether a volume has no room for appends.
func (s *stores) isFull() bool { return slices.ContainsFunc(s.openVolumes(), (*storage.Volume).Full) }

// slotsName is the directory of the coordinator's slots in the cluster directory.
const slotsName = "__coordinator"

// makeSlots makes the coordinator's directory and its slots, unless they are there, and returns how
// many there are: a directory keeps the number that it was made with.
func (s *stores) makeSlots(count int) (int, error) {
	root := s.cluster.Root()
	if err := root.Mkdir(slotsName); err != nil && !errors.Is(err, fs.ErrExist) {
		return 0, fmt.Errorf("make directory %s: %w", slotsName, err)
	}
	if err := root.Sync(); err != nil {
		return 0, fmt.Errorf("sync: %w", err)
	}
	folder, err := root.OpenDir(slotsName)
	if err != nil {
		return 0, fmt.Errorf("open directory %s: %w", slotsName, err)
	}
	defer func() { _ = folder.Close() }()
	floor, err := s.cluster.EpochFloor()
	if err != nil {
		return 0, fmt.Errorf("epoch floor: %w", err)
	}
	return slot.EnsureSlots(folder, count, floor)
}

// openSlots opens the coordinator's directory, which has so many slots.
func (s *stores) openSlots(count int) (err error) {
	s.slotCount = count
	if s.slots, err = s.cluster.Root().OpenDir(slotsName); err != nil {
		return fmt.Errorf("open directory %s: %w", slotsName, err)
	}
	return nil
}

// ErrCluster refuses to run a single broker on the directory of a cluster: it would take everything
// from the others.
var ErrCluster = errors.New("the directory belongs to a cluster of several brokers")

func refuseCluster(root vfs.Dir) error {
	a, err := assignment.Read(root)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err == nil && len(a.Brokers) > 0 {
		return fmt.Errorf("%w: start this one with --node-id N, and a number that no other has", ErrCluster)
	}
	return err
}

// ErrNotMounted refuses to run a broker without the records of the cluster: it would be given
// partitions, and nobody could lead them.
var ErrNotMounted = errors.New("its file system is probably not mounted")

// refuseEmpty refuses an empty file system when the cluster has topics. Whatever a volume has held,
// it is never empty: its stamp stays.
func refuseEmpty(data vfs.FS, cluster vfs.Dir) error {
	root, err := data.OpenDir(".")
	if err != nil {
		return err
	}
	defer root.Close()
	if entries, err := root.List(); err != nil || len(entries) > 0 {
		return err
	}
	return refuseTopics(cluster)
}

// refuseTopics returns ErrNotMounted if the cluster has topics.
func refuseTopics(cluster vfs.Dir) error {
	a, err := assignment.Read(cluster)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err == nil && slices.ContainsFunc(a.Topics(), func(t *assignment.Topic) bool { return t.State == assignment.Live }) {
		return ErrNotMounted
	}
	return err
}

func (s *stores) claim(ctx context.Context) error {
	var err error
	s.epoch, err = s.cluster.Claim(ctx)
	if errors.Is(err, clusterdir.ErrFenced) {
		return fmt.Errorf("%w: %w", ErrFenced, err)
	}
	return err
}

func (s *stores) close() error {
	var errs []error
	if s.slots != nil {
		errs = append(errs, s.slots.Close())
	}
	if s.cluster != nil {
		errs = append(errs, s.cluster.Close())
	}
	if s.volumes != nil {
		errs = append(errs, s.volumes.Close())
	}
	for _, fs := range s.closeable {
		errs = append(errs, fs.Close())
	}
	return errors.Join(errs...)
}
