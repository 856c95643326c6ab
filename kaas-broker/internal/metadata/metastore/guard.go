package metastore

import (
	"context"
	"fmt"
	"maps"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/topicconfig"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// SetGuard says what clients may not do to a live topic. Errors are ErrUnknownTopic, or one of the
// assignment store's.
//
// The change is one write of the assignment.
func (s *Store) SetGuard(ctx context.Context, id uuid.UUID, guard assignment.Guard) error {
	var refused error
	_, err := s.options.Assignments.Change(ctx, func(draft *assignment.Draft) error {
		refused = nil
		switch row, found := draft.Topic(id); {
		case !found || row.State != assignment.Live:
			refused = ErrUnknownTopic
		case row.Guard != guard:
			next := row.Clone()
			next.Guard = guard
			draft.Put(next)
		}
		return nil
	})
	if err != nil {
		return err // the change may still be writing into refused
	}
	return refused
}

// mayAlter returns ErrGuarded if clients may not change a topic's partitions or configuration.
func (s *Store) mayAlter(row *assignment.Topic) error {
	if s.options.EnforceGuards && row.Guard.Locked {
		return fmt.Errorf("%w: topic %s is declared by the %s; change that resource instead", ErrGuarded, row.Name, row.Guard.Owner)
	}
	return nil
}

// onlyResumesCleanup reports whether config only removes a topicconfig.CleanupPaused that no
// manifest declares, such as the one that a restore sets.
func onlyResumesCleanup(row *assignment.Topic, config map[string]string) bool {
	resumed := maps.Clone(row.Config)
	delete(resumed, topicconfig.CleanupPaused)
	return maps.Equal(resumed, config) && topicconfig.IsCleanupPaused(row.Config) &&
		(row.Declared == nil || !topicconfig.IsCleanupPaused(row.Declared.Config))
}

// mayDelete returns ErrGuarded if clients may not delete a topic.
func (s *Store) mayDelete(row *assignment.Topic) error {
	if err := s.checkUnprotected(row); err != nil {
		return err
	}
	if s.options.EnforceGuards && row.Guard.Locked {
		return fmt.Errorf("%w: topic %s is declared by the %s; delete that resource instead", ErrGuarded, row.Name, row.Guard.Owner)
	}
	return nil
}

// checkUnprotected returns ErrGuarded if a topic has deletion protection.
func (s *Store) checkUnprotected(row *assignment.Topic) error {
	if s.options.EnforceGuards && row.Guard.Protected {
		return fmt.Errorf("%w: the %s protects topic %s from deletion; turn its deletion protection off first", ErrGuarded, row.Guard.Owner, row.Name)
	}
	return nil
}
