package metastore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/volumes"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/topicdir"
)

// unbindTimeout is how long the leaders of a deleted topic may take to close it before they are
// fenced. Fencing a partition that is still bound also interrupts the others of its journal.
const unbindTimeout = 2 * time.Second

// fenceDeleted fences the leaders of the deleted topics that had the name of one of the successors.
// It must succeed before a successor is served. A broker that is cut off or frozen does not hear of
// a deletion, and would acknowledge records that clients mean for the successor. It cannot take the
// partitions back, because each takeover checks the newest assignment.
//
// The result has one error for each successor.
func (s *Store) fenceDeleted(ctx context.Context, successors ...topicdir.Topic) []error {
	successorOf := make(map[string]int, len(successors))
	for i, t := range successors {
		successorOf[t.Name] = i
	}
	var deleted []*assignment.Topic
	for _, t := range s.options.Assignments.Current().NotLive() {
		i, reused := successorOf[t.Name]
		if !reused || t.ID == successors[i].ID || !isDeleted(t) || !t.Cleared.IsZero() {
			continue
		}
		if _, done := s.fenced.Load(t.ID); !done {
			deleted = append(deleted, t)
		}
	}
	unbinding, cancel := context.WithTimeout(ctx, unbindTimeout)
	defer cancel()
	inTurns(len(deleted), func(i int) { _ = s.abandon(unbinding, deleted[i].ID) })

	failures := make([]error, len(deleted))
	allApplied := sync.OnceValue(func() error { return s.allApplied(ctx) })
	inTurns(len(deleted), func(i int) { failures[i] = s.fence(ctx, deleted[i], allApplied) })
	errs := make([]error, len(successors))
	for n, t := range deleted {
		i := successorOf[t.Name]
		errs[i] = cmp.Or(errs[i], failures[n])
	}
	return errs
}

// fence looks on all volumes, because the row may not show a partition's last move. A leader on a volume
// that this broker cannot use cannot be fenced, so every broker must then have applied the deletion.
func (s *Store) fence(ctx context.Context, t *assignment.Topic, allApplied func() error) error {
	names := s.memberNames()
	errs := s.onEach(ctx, names, func(_ string, v *storage.Volume) error {
		return topicdir.Fence(ctx, v, dirsOf(t))
	})
	for _, err := range errs {
		if err != nil && !errors.Is(err, volumes.ErrOffline) {
			return fmt.Errorf("stop the leaders of a deleted topic of that name: %w", err)
		}
	}
	var unfenced error
	for _, name := range locationsAndTargets(t) {
		if i := slices.Index(names, name); i >= 0 {
			unfenced = cmp.Or(unfenced, errs[i])
		} else {
			unfenced = cmp.Or(unfenced, s.missing(name))
		}
	}
	if unfenced == nil && cmp.Or(errs...) != nil {
		return nil //nolint:nilerr // The next use of the name tries the offline volumes again.
	}
	if unfenced != nil {
		if err := allApplied(); err != nil {
			// The brokers' error is only text, because it must not choose the error code.
			return fmt.Errorf("a deleted topic of that name may still have a leader, because %s. Mount its volume, "+
				"or give that up with kaas repair-volumes --lost-volume: %w", err.Error(), unfenced)
		}
	}
	s.fenced.Store(t.ID, true)
	return nil
}

func (s *Store) allApplied(ctx context.Context) error {
	if s.options.AllApplied == nil {
		return nil
	}
	return s.options.AllApplied(ctx, s.options.Assignments.Current().Version)
}
