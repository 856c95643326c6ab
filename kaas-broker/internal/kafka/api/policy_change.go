package api

import (
	"context"

	"github.com/kaas-rs/kaas/kaas-controller/policy"
)

// changePolicy carries an edit out for a request that has no time of its own, and returns when it
// is durable.
func (h *Handlers) changePolicy(ctx context.Context, edit func(next *policy.Policy) error) error {
	ctx, end := context.WithTimeout(ctx, alterTimeout)
	defer end()
	_, err := h.Policies.Change(ctx, edit)
	return err
}
