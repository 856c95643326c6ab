package policy

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// maxBatch bounds the edits of one write, and so the wait of the first.
const maxBatch = 256

// errAbandoned means that the caller of a change has stopped waiting, or that its edit has
// panicked.
var errAbandoned = errors.New("the change was abandoned")

// Change runs edit once, on a copy of the newest policy, and returns the resulting policy. It
// writes nothing if nothing differs. An error of edit is returned as it is, after a check of the
// claim, and changes nothing; edit must not keep the copy.
//
// Errors of the store: assignment.ErrNotBegun, assignment.ErrUncertain, assignment.ErrEnded,
// ErrNotWritten, ErrNotStored, and ErrTooLarge.
func (s *Store) Change(ctx context.Context, edit func(next *Policy) error) (*Policy, error) {
	return s.submit(ctx, edit, nil)
}

// ChangeBatched is Change, except that the calls that wait at the same time share one write. So
// edit can see changes that are not stored yet, and runs again on a new copy if one of those fails.
// Each call succeeds or fails as it would alone.
func (s *Store) ChangeBatched(ctx context.Context, edit func(next *Policy) error) (*Policy, error) {
	return s.submit(ctx, edit, s.waiting)
}

// request connects a caller with the goroutine that writes. The edit runs on the caller's
// goroutine, so that it cannot outlive the call, and a panic stays the caller's.
type request struct {
	draft     chan *Policy
	edited    chan error
	abandoned chan struct{} // closed when the call returns
	done      chan struct{} // closed when policy and err are set
	policy    *Policy
	err       error
}

// submit writes alone if waiting is nil.
func (s *Store) submit(ctx context.Context, edit func(next *Policy) error, waiting chan *request) (*Policy, error) {
	outcome := assignment.ErrNotBegun
	if err := ctx.Err(); err != nil {
		return nil, fmt.Errorf("%w: %w", outcome, err)
	}
	r := &request{draft: make(chan *Policy), edited: make(chan error), abandoned: make(chan struct{}), done: make(chan struct{})}
	defer close(r.abandoned)
	select {
	case waiting <- r:
	case s.turn <- struct{}{}:
		go func() { // Close waits for it: it ends the turn
			defer s.end()
			s.commit(collect(r, waiting))
		}()
	case <-ctx.Done():
	}
	for {
		select {
		case next := <-r.draft:
			outcome = assignment.ErrUncertain
			r.edited <- edit(next)
		case <-r.done:
			return r.policy, r.err
		case <-ctx.Done():
			return nil, fmt.Errorf("%w: %w", outcome, context.Cause(ctx))
		}
	}
}

func collect(first *request, waiting <-chan *request) []*request {
	batch := []*request{first}
	for len(batch) < maxBatch {
		select {
		case r := <-waiting:
			batch = append(batch, r)
		default:
			return batch
		}
	}
	return batch
}

func (r *request) edit(next *Policy) error {
	select {
	case r.draft <- next:
	case <-r.abandoned:
		return errAbandoned
	}
	select {
	case err := <-r.edited:
		return err
	case <-r.abandoned:
		return errAbandoned
	}
}

// commit answers all requests of a batch. One that fails is split until the failure is that of a
// single request: a refused or oversized edit must not fail a revocation.
func (s *Store) commit(batch []*request) {
	next, err := s.attempt(batch)
	if err != nil && len(batch) > 1 {
		s.commit(batch[:len(batch)/2])
		s.commit(batch[len(batch)/2:])
		return
	}
	for _, r := range batch {
		r.policy, r.err = next, err
		close(r.done)
	}
}

func (s *Store) attempt(batch []*request) (*Policy, error) {
	if err := s.Err(); err != nil {
		return nil, err
	}
	base := s.Current()
	alone := len(batch) == 1
	next, data, refusal := s.edited(base, batch)
	if next == base && s.Unsaved() { // success must mean that the policy is stored
		data, refusal = s.encoder.encode(base)
	}
	if refusal != nil && !alone {
		return nil, refusal
	}
	if err := s.writeAndCheck(next, data, alone); err != nil {
		return nil, err
	}
	if refusal != nil {
		return nil, refusal
	}
	return next, nil
}

// draft returns a copy of a policy for edits. Its ACLs are in memory that the next draft uses again.
// No published policy shares it, because edited builds that from the encoded difference.
func (s *Store) draft(base *Policy) *Policy {
	rest := *base
	rest.Rules = nil
	draft := rest.Clone()
	s.draftRules = append(slices.Grow(s.draftRules[:0], len(base.Rules)+maxBatch), base.Rules...)
	draft.Rules = s.draftRules
	return draft
}

// edited returns the next policy and its encoding, or base and no data if the edits change nothing.
func (s *Store) edited(base *Policy, batch []*request) (*Policy, []byte, error) {
	next := s.draft(base)
	for _, r := range batch {
		if err := r.edit(next); err != nil {
			return nil, nil, err
		}
	}
	next.Version = base.Version
	next.Salt = base.Salt
	d := diff(base, next)
	if !d.changes(base) {
		return base, nil, nil
	}
	d.Rest.Generation++
	// Decoding gives the policy as other brokers will read it. One that can be written but not
	// decoded would leave the cluster without a controller.
	data, err := d.encode()
	if err == nil {
		next, err = base.ApplyDelta(data)
	}
	if err == nil {
		data, err = s.encoder.encode(next)
	}
	if err != nil {
		return nil, nil, err
	}
	return next, data, nil
}
