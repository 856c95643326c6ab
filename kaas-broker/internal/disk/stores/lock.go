package stores

import (
	"context"
	"errors"
	"fmt"
	"io/fs"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/dirlock"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/volumes"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Brokers and commands lock both the cluster directory and the data directory: kaas move-cluster-dir
// knows only the first, and a rebuild or a restore may find only the second.

// lockAsBroker takes the shared lock, unless the caller is a command that has the lock already.
func (s *Stores) lockAsBroker(ctx context.Context, data, cluster vfs.FS, path string) error {
	c := s.options.Config
	if s.options.Lock != nil || c.Mode == config.ModeDev {
		return nil
	}
	if err := cluster.MkdirAll(path); err != nil {
		return s.ClusterDirError(err)
	}
	clusterRoot, err := cluster.OpenDir(path)
	if err != nil {
		return s.ClusterDirError(err)
	}
	if err := refuseOldFormat(clusterRoot); err != nil {
		return errors.Join(s.ClusterDirError(err), clusterRoot.Close())
	}
	dataRoot, err := data.OpenDir(".")
	if err != nil {
		return errors.Join(fmt.Errorf("data directory %s: %w", c.DataDir, err), clusterRoot.Close())
	}
	s.lock, err = dirlock.TakeOver(ctx, dirlock.InDeployment(fmt.Sprint("broker_", c.BrokerID), s.options.Deployment), s.options.TakeOverFrom,
		dirlock.Directory{Kind: "cluster directory", Path: c.ClusterDir, Root: clusterRoot},
		dirlock.Directory{Kind: "data directory", Path: c.DataDir, Root: dataRoot})
	return err
}

// CheckLock fails if an offline command has fenced this broker. A member of a cluster calls it after
// each claim that it takes, because it would otherwise take back what the command has taken.
func (s *Stores) CheckLock() error { return asFenced(s.lock.Check()) }

// WatchLock returns an ErrFenced when an offline command has fenced this broker, and nil when ctx ends.
func (s *Stores) WatchLock(ctx context.Context) error { return asFenced(s.lock.Watch(ctx)) }

func asFenced(err error) error {
	if errors.Is(err, dirlock.ErrLost) {
		return fmt.Errorf("%w: %w", ErrFenced, err)
	}
	return err
}

// Exclusively runs an offline command while no broker and no other command uses the directories. work
// gets the options with their Lock. A missing cluster directory is not created.
func (o Options) Exclusively(ctx context.Context, command string, work func(context.Context, Options) error) error {
	return o.exclusively(ctx, dirlock.Exclusive, command, work)
}

// acquireFunc is dirlock.Exclusive or dirlock.ExclusiveIfIdle.
type acquireFunc func(ctx context.Context, command string, dirs ...dirlock.Directory) (*dirlock.Lock, error)

func (o Options) exclusively(ctx context.Context, acquire acquireFunc, command string, work func(context.Context, Options) error) (err error) {
	if o.Lock != nil {
		return work(ctx, o)
	}
	o.Lock, err = o.lockAsCommand(ctx, acquire, command)
	if IsFull(err) {
		o.releaseReserves()
		o.Lock, err = o.lockAsCommand(ctx, acquire, command)
	}
	if err != nil {
		return explainAccess(err, o.Config)
	}
	defer o.Lock.Close()
	return o.Lock.While(ctx, func(ctx context.Context) error { return work(ctx, o) })
}

func (o Options) lockedDirectories() []config.Volume {
	return []config.Volume{{Name: volumes.ClusterDir, Path: o.Config.ClusterDir}, {Name: assignment.DefaultVolume, Path: o.Config.DataDir}}
}

func (o Options) lockAsCommand(ctx context.Context, acquire acquireFunc, command string) (*dirlock.Lock, error) {
	dirs, err := o.openLockedDirectories()
	if err != nil {
		return nil, err
	}
	return acquire(ctx, command, dirs...)
}

func (o Options) openLockedDirectories() ([]dirlock.Directory, error) {
	var dirs []dirlock.Directory
	for _, v := range o.lockedDirectories() {
		root, err := o.OpenBare(v, false)
		if errors.Is(err, fs.ErrNotExist) && v.Name == volumes.ClusterDir {
			continue
		} else if err != nil {
			for _, opened := range dirs {
				_ = opened.Root.Close()
			}
			return nil, err
		}
		dirs = append(dirs, dirlock.Directory{Path: v.Path, Root: root})
	}
	return dirs, nil
}

func (o Options) releaseReserves() {
	for _, v := range o.lockedDirectories() {
		if root, err := o.OpenBare(v, false); err == nil {
			_ = root.Remove(reserveName) // if it stays, the lock fails again
			_ = root.Close()
		}
	}
}
