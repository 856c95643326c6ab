package metastore

import (
	"context"
	"slices"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// DeleteTopics deletes the topics of one request, by id: a namesake that was made since is not
// meant. Those without an error are out of the catalog when it returns, and their names are free;
// Run removes their directories. They are soft-deleted first, as by Keep, for the longer of
// Options.SoftDelete and their guard's KeepFor. Errors are ErrUnknownTopic, ErrGuarded, or one of the
// assignment store's.
//
// All deletions are one write of the assignment. The topic records the request, so any controller
// finishes the deletion, and an id in the state "deleting" never comes back.
func (s *Store) DeleteTopics(ctx context.Context, ids []uuid.UUID) []error {
	var softDelete time.Duration
	if s.options.SoftDelete != nil {
		softDelete = s.options.SoftDelete()
	}
	return s.deleteTopics(ctx, ids, func(row *assignment.Topic) time.Duration { return max(softDelete, row.Guard.KeepFor) })
}

// CheckDeletion returns the error that DeleteTopics would have for a topic.
func (s *Store) CheckDeletion(_ context.Context, id uuid.UUID) error {
	row, found := s.options.Assignments.Current().Topic(id)
	if !found || row.State != assignment.Live {
		return ErrUnknownTopic
	}
	return s.mayDelete(row)
}

// CheckDeletion is that of the store, or ErrNoController.
func (a *Access) CheckDeletion(ctx context.Context, id uuid.UUID) error {
	s, err := a.await(ctx)
	if err != nil {
		return err
	}
	return s.CheckDeletion(ctx, id)
}

// DeletePermanently is DeleteTopics without a soft deletion, for a live or soft-deleted topic.
func (s *Store) DeletePermanently(ctx context.Context, id uuid.UUID) error {
	return s.deleteTopics(ctx, []uuid.UUID{id}, func(*assignment.Topic) time.Duration { return 0 })[0]
}

func (s *Store) deleteTopics(ctx context.Context, ids []uuid.UUID, keepFor func(*assignment.Topic) time.Duration) []error {
	errs := make([]error, len(ids))
	err := s.change(ctx, func(draft *assignment.Draft) error {
		for i, id := range ids {
			errs[i] = s.deleteRow(draft, id, requestOf(ctx), keepFor)
		}
		return nil
	})
	if err != nil {
		return slices.Repeat([]error{err}, len(ids)) // the change may still be writing into errs
	}
	s.notify()
	s.awaitApplied(ctx)
	return errs
}

func (s *Store) deleteRow(draft *assignment.Draft, id uuid.UUID, request string, keepFor func(*assignment.Topic) time.Duration) error {
	row, found := draft.Topic(id)
	if found && isDeleted(row) && request != "" && row.Request == request {
		return nil // by an earlier attempt, which may still be under way
	}
	if !found || row.State != assignment.Live && (row.State != assignment.SoftDeleted || keepFor(row) > 0) {
		return ErrUnknownTopic
	}
	if err := s.mayDelete(row); err != nil {
		return err
	}
	next := softDeleted(row, keepFor(row))
	// The declaration stays until its resource is deleted too, which would otherwise restore the topic.
	next.Request, next.Maker, next.Declared = request, row.Request, row.Declared
	draft.Put(next)
	return nil
}

// isDeleted includes soft-deleted topics.
func isDeleted(row *assignment.Topic) bool {
	return row.State == assignment.Deleting || row.State == assignment.SoftDeleted
}
