package metastore

import (
	"context"
	"slices"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// DeleteTopics deletes the topics of one request, by id: a namesake that was made since is not
// meant. Those without an error are out of the catalog when it returns, and their names are free;
// Run removes their directories. Errors are ErrUnknownTopic, ErrGuarded, or one of the ledger's.
//
// Atomic? Yes, one write of the assignment for all. Repeatable? Yes: "deleting" is final, and
// whoever is controller carries it out. One writer? The ledger. Names again? An id that was deleted
// never comes back.
func (s *Store) DeleteTopics(ctx context.Context, ids []uuid.UUID) []error {
	errs := make([]error, len(ids))
	err := s.change(ctx, func(draft *assignment.Draft) error {
		for i, id := range ids {
			errs[i] = s.deleteRow(draft, id, requestOf(ctx))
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

func (s *Store) deleteRow(draft *assignment.Draft, id uuid.UUID, request string) error {
	row, found := draft.Topic(id)
	if found && row.State == assignment.Deleting && request != "" && row.Request == request {
		return nil // by an earlier attempt, which may still be under way
	}
	if !found || row.State != assignment.Live && row.State != assignment.Kept {
		return ErrUnknownTopic
	}
	if err := s.mayDelete(row); err != nil {
		return err
	}
	next := row.Clone()
	next.State, next.Request, next.Maker, next.KeepFor = assignment.Deleting, request, row.Request, 0
	draft.Put(next)
	return nil
}
