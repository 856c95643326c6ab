package control

import (
	"context"
	"errors"
	"testing"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
)

func TestTooLargeEditFailsAlone(t *testing.T) {
	const maxRules, large = 10, 3
	var stored policy.Policy
	batcher := policyBatcher{store: func(_ context.Context, edit func(*policy.Policy) error) (*policy.Policy, error) {
		next := stored
		if err := edit(&next); err != nil || len(next.Rules) > maxRules {
			return nil, policy.ErrTooLarge
		}
		stored = next
		return &next, nil
	}}
	var edits []*policyEdit
	for _, rules := range []int{1, 1, 1, maxRules, 1} {
		edits = append(edits, &policyEdit{result: make(chan error, 1), apply: func(next *policy.Policy) error {
			next.Rules = append(next.Rules, make([]auth.Rule, rules)...)
			return nil
		}})
	}
	batcher.write(t.Context(), edits)
	for i, edit := range edits {
		if err := <-edit.result; errors.Is(err, policy.ErrTooLarge) != (i == large) {
			t.Errorf("edit %d: %v", i, err)
		}
	}
	if len(stored.Rules) != len(edits)-1 {
		t.Errorf("%d rules are stored", len(stored.Rules))
	}
}
