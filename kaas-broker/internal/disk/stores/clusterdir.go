package stores

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/formats"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/dirlock"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/snapshots"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/volumes"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// MoveClusterDir moves the cluster directory of stopped brokers, as [clusterdir.Move] describes.
// It creates the target directory if that is missing.
func (open Opener) MoveClusterDir(ctx context.Context, from, to string) error {
	err := open.moveClusterDir(ctx, from, to)
	if IsFull(err) { // the lock, the claims and the identity file need space in the source too
		open.releaseReserve(from)
		err = open.moveClusterDir(ctx, from, to)
	}
	return err
}

// releaseReserve removes the reserve of a cluster directory, and of the data directory around it.
func (open Opener) releaseReserve(clusterDir string) {
	const separator = string(filepath.Separator)
	path, err := filepath.Abs(clusterDir)
	if err != nil {
		return
	}
	if resolved, err := filepath.EvalSymlinks(path); err == nil {
		path = resolved
	}
	data, _, _ := strings.Cut(path+separator, separator+config.ClusterName+separator)
	for _, dir := range []string{path, data + separator} {
		if volume, err := open.Open(filepath.Clean(dir), vfs.OSOptions{}); err == nil {
			removeReserve(volume)
			_ = volume.Close()
		}
	}
}

func (open Opener) moveClusterDir(ctx context.Context, from, to string) error {
	if contains(from, to) || contains(to, from) {
		return errors.New("one directory is inside the other")
	}
	source, err := open.Dir(from, ".")
	if err != nil {
		return err
	}
	defer source.Close()
	if err := open.refuseSnapshots(from); err != nil {
		return err
	}
	if err := open.makeDirectory(to, vfs.Modes{}); err != nil {
		return err
	}
	target, err := open.Dir(to, ".")
	if err != nil {
		return err
	}
	defer target.Close()
	lock, err := open.lockBoth(ctx, from, to)
	if err != nil {
		return err
	}
	defer lock.Close()
	if err := lock.Fence(); err != nil {
		return err
	}
	return lock.While(ctx, func(ctx context.Context) error { return clusterdir.Move(ctx, source, target) })
}

func (open Opener) lockBoth(ctx context.Context, from, to string) (*dirlock.Lock, error) {
	source, err := open.Dir(from, ".")
	if err != nil {
		return nil, err
	}
	target, err := open.Dir(to, ".")
	if err != nil {
		return nil, errors.Join(err, source.Close())
	}
	return dirlock.Exclusive(ctx, "move-cluster-dir", dirlock.Directory{Path: from, Root: source}, dirlock.Directory{Path: to, Root: target})
}

// refuseSnapshots keeps a move from leaving snapshots behind, where no controller would list or
// expire them. They are in the cluster directory, or in the data directory around it.
func (open Opener) refuseSnapshots(path string) error {
	path, err := filepath.Abs(path)
	for below := ""; err == nil && path != below; path, below = filepath.Dir(path), path {
		root, unreadable := open.Dir(path, ".")
		if unreadable != nil {
			continue // not a directory of the brokers
		}
		listed, _ := snapshots.List(root)
		_ = root.Close()
		for _, l := range listed {
			// After a finished move, the data directory has snapshots that another volume decides.
			if l.Err != nil || l.Inventory.Volume == l.Inventory.Volumes[0].Name {
				return fmt.Errorf("the snapshot %s cannot be moved: delete all snapshots first, with kaas snapshots delete, "+
					"or without a broker with kaas free-space --delete-snapshot", snapshots.Path(path, l.Name))
			}
		}
	}
	return err
}

func contains(outer, inner string) bool {
	outer, outerErr := filepath.Abs(outer)
	inner, innerErr := filepath.Abs(inner)
	below, err := filepath.Rel(outer, inner)
	return errors.Join(outerErr, innerErr, err) == nil && filepath.IsLocal(below)
}

// openClusterDir never begins a new cluster beside a data directory that is in use. Comparing ids
// afterwards would not be enough, because a configured id is the same in both.
func openClusterDir(ctx context.Context, o Options, data, cluster vfs.FS, path string) (*clusterdir.Dir, error) {
	c := o.Config
	// The identity file is written after the cluster id, so brokers that start together do not refuse.
	identified, err := storage.HasIdentity(data)
	if err != nil {
		return nil, fmt.Errorf("data directory %s: %w", c.DataDir, err)
	}
	if o.Rebuild != nil {
		if err := rebuildIdentity(o, data, cluster, path); err != nil {
			return nil, fmt.Errorf("rebuild cluster directory %s: %w", c.ClusterDir, err)
		}
	}
	dir, err := clusterdir.Open(ctx, cluster, clusterdir.Options{
		Path: path, ClusterID: c.ClusterID, MustExist: identified, Restore: o.Restore, AllowUnsafe: c.Storage.AllowUnsafe, Logger: o.Logger,
		Level: formats.Level, MaxLevel: formats.Level,
	})
	switch {
	case errors.Is(err, clusterdir.ErrMissing):
		return nil, otherClusterDir(c, err)
	case errors.Is(err, clusterdir.ErrMoved):
		return nil, fmt.Errorf("cluster directory %s: %w: %s", c.ClusterDir, err, clusterDirAdvice)
	case errors.Is(err, clusterdir.ErrSnapshot):
		return nil, fmt.Errorf("cluster directory %s: %w: restore a snapshot into empty directories with kaas snapshots restore, "+
			"or run that command again; to keep the records of the data directory, empty only this one, and add --cluster-dir-only", c.ClusterDir, err)
	case errors.Is(err, clusterdir.ErrForeignCluster):
		return nil, fmt.Errorf("cluster directory %s: %w: correct or remove kaas.cluster.id", c.ClusterDir, err)
	case err != nil:
		return nil, fmt.Errorf("cluster directory %s: %w", c.ClusterDir, err)
	}
	return dir, nil
}

const clusterDirAdvice = "set --cluster-dir (in the chart: storage.controlPlane.enabled) to where the " +
	"cluster directory is, or run kaas move-cluster-dir (storage.controlPlane.move)"

func otherClusterDir(c *config.Config, err error) error {
	return fmt.Errorf("data directory %s was used with another cluster directory; %s: %w: %s; if it is lost for good, "+
		"stop all brokers and run kaas snapshots restore --cluster-dir-only, or without a backup "+
		"run kaas repair-volumes --rebuild-cluster-dir; both keep the records",
		c.DataDir, c.ClusterDir, err, clusterDirAdvice)
}

// isSeparate reports whether the cluster directory is outside of the data directory, and so
// possibly on another volume.
func isSeparate(c *config.Config) bool {
	if c.Mode == config.ModeDev || c.ClusterDir == "" {
		return false
	}
	inside, err := filepath.Rel(c.DataDir, c.ClusterDir)
	return err != nil || !filepath.IsLocal(inside)
}

// nestedPath returns the cluster directory's path on the data volume, if it is part of that volume.
// Behind a link or on another mount it is not: its journal needs that file system's claim check.
// opened is its path on the file system that it was opened from.
func (s *Stores) nestedPath(data vfs.FS, opened string) (path string, nested bool) {
	c := s.options.Config
	if isSeparate(c) {
		return "", false
	}
	if opened != "." {
		return opened, true // in memory
	}
	inside, _ := filepath.Rel(c.DataDir, c.ClusterDir) // isSeparate has checked it
	if inside == "." {
		return "", true
	}
	path = filepath.ToSlash(inside)
	dir, err := data.OpenDir(path)
	if err != nil {
		return "", false
	}
	_ = dir.Close()
	if !s.fileSystems.mounts.same(mountedVolume{assignment.DefaultVolume, c.DataDir}, mountedVolume{volumes.ClusterDir, c.ClusterDir}) {
		return "", false
	}
	return path, true
}
