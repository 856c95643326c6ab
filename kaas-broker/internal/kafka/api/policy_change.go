package api

import (
	"context"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/limits"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/worktime"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/access"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
)

// changePolicy carries an edit out for a request that has no time of its own, and returns when it
// is durable.
func (h *Handlers) changePolicy(ctx context.Context, edit func(next *policy.Policy) error) error {
	ctx, end := context.WithTimeout(ctx, alterTimeout)
	defer end()
	defer worktime.Pause(ctx)()
	_, err := h.Policies.Change(ctx, h.withinMemory(edit))
	return err
}

// withinMemory makes an edit refuse growth beyond the memory budget, because every broker must load the result.
func (h *Handlers) withinMemory(edit func(next *policy.Policy) error) func(*policy.Policy) error {
	return func(next *policy.Policy) error {
		before := access.MemoryOf(next)
		if err := edit(next); err != nil {
			return err
		}
		if after := access.MemoryOf(next); after <= before || after <= h.Memory.Limit(limits.Users) {
			return nil
		}
		h.Memory.NoteRefusal(limits.Users)
		return refuse(kerr.PolicyViolation, "short of memory: the brokers' %d MiB hold no more users, ACLs, quotas and dynamic settings", h.Memory.Total()>>20)
	}
}
