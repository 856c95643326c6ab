package journals

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/logends"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/volumes"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Root is a directory that holds storage.JournalDir.
type Root struct {
	Volume *storage.Volume
	Path   string // on the volume; empty for its root
}

// Store is every place where a cluster keeps journals. All fields are required.
type Store struct {
	Engine  *storage.Engine
	Volumes *volumes.Pool
	Cluster *clusterdir.Dir
	LogEnds *logends.Store // may be nil
	// Slots is the cluster directory, and SlotPath a coordinator slot's directory in it.
	Slots    Root
	SlotPath func(slot int) string
}

// Available returns the roots that can be used now.
func (s *Store) Available() []Root {
	var roots []Root
	for _, m := range s.Volumes.Members() {
		if v, err := s.Volumes.Volume(m.Name); err == nil {
			roots = append(roots, Root{Volume: v})
		}
	}
	if !slices.Contains(roots, s.Slots) && s.Volumes.Refusal(volumes.ClusterDir) == nil {
		roots = append(roots, s.Slots)
	}
	return roots
}

// All returns every root that may hold a journal, or an error that names an unavailable volume.
func (s *Store) All() ([]Root, error) {
	known, err := s.Cluster.KnownVolumes()
	if err != nil {
		return nil, err
	}
	roots := []Root{{Volume: s.Volumes.Default()}}
	for _, name := range known {
		v, err := s.Volumes.Volume(name)
		if err != nil {
			return nil, fmt.Errorf("%w; the active controller needs it, or if it is lost for good, remove %s/%s from the cluster directory",
				err, clusterdir.VolumesName, name)
		}
		roots = append(roots, Root{Volume: v})
	}
	if !slices.Contains(roots, s.Slots) {
		roots = append(roots, s.Slots)
	}
	return roots, nil
}

// Allow makes the stamps of the roots' volumes allow or forbid new journals. It writes only those
// that differ.
func (s *Store) Allow(ctx context.Context, roots []Root, allow bool) error {
	var stamped []Root
	for _, r := range roots {
		if root := (Root{Volume: r.Volume}); !slices.Contains(stamped, root) {
			stamped = append(stamped, root)
		}
	}
	return onEach(ctx, stamped, func(_ context.Context, r Root) error {
		if allowed, err := r.Volume.JournalsAllowed(); err != nil || allowed == allow {
			return err
		}
		return r.Volume.AllowJournals(allow)
	})
}

// Sweep removes closed journals, and those of dead owners, that no partition needs. left counts the
// journals that remain, live ones too. dead is called concurrently.
func (s *Store) Sweep(ctx context.Context, roots []Root, dead func(owner string) bool) (left int, err error) {
	var total atomic.Int64
	err = onEach(ctx, roots, func(ctx context.Context, r Root) error {
		left, err := s.Engine.SweepJournals(ctx, r.Volume, r.Path, dead)
		total.Add(int64(left))
		return err
	})
	return int(total.Load()), err
}

// onEach works on all roots concurrently, so that one volume does not hold up the others.
func onEach(ctx context.Context, roots []Root, work func(context.Context, Root) error) error {
	errs := make([]error, len(roots))
	var running sync.WaitGroup
	for i, r := range roots {
		running.Go(func() {
			if err := bounded(ctx, func(ctx context.Context) error { return work(ctx, r) }); err != nil {
				errs[i] = fmt.Errorf("volume %s: %w", r.Volume.ID(), err)
			}
		})
	}
	running.Wait()
	return errors.Join(errs...)
}

const (
	// workTimeout bounds the work on one volume or partition.
	workTimeout = 2 * time.Minute
	// hangGrace is how long canceled work may take to return before it counts as hung.
	hangGrace = 2 * time.Second
)

// bounded runs work, and leaves it behind if it hangs: nothing can interrupt a file call.
func bounded(ctx context.Context, work func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, workTimeout)
	defer cancel()
	return vfs.BoundedCall{Grace: hangGrace}.Run(ctx, func() error { return work(ctx) })
}
