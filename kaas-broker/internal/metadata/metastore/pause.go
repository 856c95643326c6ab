package metastore

import (
	"context"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/topicconfig"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// PauseCleanup turns the retention and compaction of topics off, with one write of the assignment.
// Errors are ErrUnknownTopic, or an error of the assignment store.
func (s *Store) PauseCleanup(ctx context.Context, ids []uuid.UUID) error {
	_, err := s.options.Assignments.Change(ctx, func(draft *assignment.Draft) error {
		for _, id := range ids {
			row, found := draft.Topic(id)
			if !found || !row.HoldsName() {
				return ErrUnknownTopic
			}
			next := row.Clone()
			next.Config = topicconfig.WithCleanupPaused(row.Config)
			draft.Put(next)
		}
		return nil
	})
	return err
}
