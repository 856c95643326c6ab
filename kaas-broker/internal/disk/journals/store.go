package journals

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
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
	// Slots is the cluster directory.
	Slots Root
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

// Sweep removes closed journals, and those of dead owners, that no partition needs. dead is called
// concurrently.
func (s *Store) Sweep(ctx context.Context, dead func(owner string) bool) error {
	return onEach(ctx, s.Available(), func(ctx context.Context, r Root) error {
		_, err := s.Engine.SweepJournals(ctx, r.Volume, r.Path, dead)
		return err
	})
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
