package control

import (
	"cmp"
	"context"
	"errors"

	"github.com/kaas-rs/kaas/kaas-controller/office"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
)

// policyBatcher lets edits that wait at the same time share one write, because each write encodes
// the whole policy and sends it to every broker.
type policyBatcher struct {
	store func(context.Context, func(next *policy.Policy) error) (*policy.Policy, error)
	turn  chan struct{}    // has an element while a caller writes
	edits chan *policyEdit // unbuffered: hands an edit to that caller
}

// policyEdit is a change of the policy that waits for a write.
type policyEdit struct {
	apply   func(next *policy.Policy) error // changes nothing if it fails
	refusal error                           // of apply
	result  chan error                      // of capacity 1
}

func newPolicyBatcher(term *Term) policyBatcher {
	return policyBatcher{store: term.changePolicy, turn: make(chan struct{}, 1), edits: make(chan *policyEdit)}
}

// change makes an edit durable. It fails after the term, even if this broker has another one.
func (b policyBatcher) change(ctx context.Context, apply func(next *policy.Policy) error) error {
	edit := &policyEdit{apply: apply, result: make(chan error, 1)}
	select {
	case b.edits <- edit: // the caller that has the turn writes it
	case b.turn <- struct{}{}:
		b.write(ctx, b.collect(edit))
		<-b.turn
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	return <-edit.result
}

// collect returns first and the edits of all waiting callers.
func (b policyBatcher) collect(first *policyEdit) []*policyEdit {
	edits := []*policyEdit{first}
	for {
		select {
		case edit := <-b.edits:
			edits = append(edits, edit)
		default:
			return edits
		}
	}
}

func (b policyBatcher) write(ctx context.Context, edits []*policyEdit) {
	ctx, cancel := context.WithTimeout(ctx, changeTimeout)
	defer cancel()
	_, err := b.store(ctx, func(next *policy.Policy) error {
		for _, edit := range edits {
			edit.refusal = edit.apply(next)
		}
		return nil
	})
	if errors.Is(err, policy.ErrTooLarge) && len(edits) > 1 { // a large edit must not fail a revocation
		b.write(ctx, edits[:len(edits)/2])
		b.write(ctx, edits[len(edits)/2:])
		return
	}
	// The change is in effect, and awaitConfirmed waits for the brokers. If a restart loses a
	// change that is not stored, the platform declares it again.
	if errors.Is(err, office.ErrUnconfirmed) || errors.Is(err, policy.ErrNotStored) {
		err = nil
	}
	for _, edit := range edits {
		edit.result <- cmp.Or(err, edit.refusal)
	}
}
