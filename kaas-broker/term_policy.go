package broker

import (
	"cmp"
	"context"
	"errors"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/office"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
)

// policyEdit is a change of the policy that waits for a write.
type policyEdit struct {
	apply   func(next *policy.Policy) error // changes nothing if it fails
	refusal error                           // of apply
	result  chan error                      // of capacity 1
}

// changePolicy makes an edit durable. Edits that wait at the same time share one write, because
// each write encodes the whole policy and sends it to every broker. It fails after this term, even
// if this broker has another one.
func (t *Term) changePolicy(ctx context.Context, apply func(next *policy.Policy) error) error {
	edit := &policyEdit{apply: apply, result: make(chan error, 1)}
	select {
	case t.policyEdits <- edit: // the caller who has the turn writes it
	case t.policyTurn <- struct{}{}:
		t.writePolicy(ctx, t.collectEdits(edit))
		<-t.policyTurn
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	if err := <-edit.result; err != nil {
		return err
	}
	return t.awaitConfirmed(ctx)
}

// collectEdits returns first and the edits of all callers that wait.
func (t *Term) collectEdits(first *policyEdit) []*policyEdit {
	edits := []*policyEdit{first}
	for {
		select {
		case edit := <-t.policyEdits:
			edits = append(edits, edit)
		default:
			return edits
		}
	}
}

func (t *Term) writePolicy(ctx context.Context, edits []*policyEdit) {
	_, err := t.broker.policies.Change(ctx, func(next *policy.Policy) error {
		if next.Epoch != t.Epoch() {
			return assignment.ErrEnded
		}
		for _, edit := range edits {
			edit.refusal = edit.apply(next)
		}
		return nil
	})
	if errors.Is(err, office.ErrUnconfirmed) {
		err = nil // it is stored, and awaitConfirmed goes on waiting
	}
	for _, edit := range edits {
		edit.result <- cmp.Or(err, edit.refusal)
	}
}
