package journals

import (
	"context"
	"errors"
	"maps"
	"path"
	"strings"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

const (
	sweepInterval = 10 * time.Second
	// maxSweepInterval bounds the backoff while a dead owner's journal cannot be removed.
	maxSweepInterval = 5 * time.Minute
	// crashLoopOwners is how many dead processes with journals make the first sweep urgent.
	crashLoopOwners = 4
)

// Sweeper removes the journals that nothing needs. While all owners live, a sweep costs a few file
// calls for each journal, and none for a partition.
type Sweeper struct {
	Store *Store
	// Dead reports whether the owner of a journal has ended. It is called concurrently.
	Dead func(owner string) bool
	// UnbindSoftDeleted is Unbinder.SoftDeleted.
	UnbindSoftDeleted func(context.Context) error
	Logger            zerolog.Logger

	met map[string]bool // the dead owners of the last sweep
}

// Run sweeps until ctx ends. It waits first, so that the takeovers after a crash have the file
// server to themselves, except in a crash loop, whose processes may never outlive that wait.
func (s *Sweeper) Run(ctx context.Context) {
	delay := sweepInterval
	if s.Store.countOwners(ctx, s.Dead) >= crashLoopOwners {
		delay = 0
	}
	for failures := 0; retry.Sleep(ctx, delay) == nil; {
		delay = sweepInterval
		grown, err := s.sweep(ctx, failures > 1)
		if err != nil && failures > 0 && ctx.Err() == nil {
			s.Logger.Warn().Err(err).Msg("unused journals could not be removed; this is retried")
		}
		failures++
		if len(s.met) == 0 && err == nil {
			failures = 0
		}
		if !grown {
			delay = retry.Delay(sweepInterval, maxSweepInterval, failures)
		}
	}
}

// sweep reports whether it met a dead owner that the last sweep did not.
func (s *Sweeper) sweep(ctx context.Context, unbindSoftDeleted bool) (grown bool, err error) {
	var unbinding error
	if unbindSoftDeleted {
		unbinding = s.UnbindSoftDeleted(ctx)
	}
	var found ownerSet
	err = s.Store.Sweep(ctx, func(owner string) bool { return found.addIf(s.Dead, owner) })
	met := found.all()
	for owner := range met {
		grown = grown || !s.met[owner]
	}
	s.met = met
	return grown, errors.Join(unbinding, err)
}

// countOwners counts the matching owners of journals, as far as they can be listed.
func (s *Store) countOwners(ctx context.Context, match func(owner string) bool) int {
	var found ownerSet
	_ = onEach(ctx, s.Available(), func(_ context.Context, r Root) error { // the sweep reports errors
		dir, err := r.Volume.OpenDir(path.Join(r.Path, storage.JournalDir))
		if err != nil {
			return err
		}
		defer dir.Close()
		entries, err := dir.List()
		for _, entry := range entries {
			owner, _, _ := strings.Cut(strings.TrimPrefix(entry.Name, "."), ".")
			found.addIf(match, owner)
		}
		return err
	})
	return len(found.all())
}

// ownerSet is safe for concurrent use, also by work that was left behind on a volume that hangs.
type ownerSet struct {
	mu     sync.Mutex
	owners map[string]bool
}

func (s *ownerSet) addIf(match func(owner string) bool, owner string) bool {
	matches := match(owner)
	if matches {
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.owners == nil {
			s.owners = map[string]bool{}
		}
		s.owners[owner] = true
	}
	return matches
}

func (s *ownerSet) all() map[string]bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.owners)
}
