package api

import (
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// Coverage knows the state of the coordinator partitions. Its methods never block.
type Coverage interface {
	// Served returns those that this broker serves.
	Served() adminapi.Coverage
	// Complete reports whether all others are assigned to other live brokers.
	Complete(served adminapi.Coverage) bool
}

// listCovered calls list, which lists groups or transactions, and returns why its result is
// incomplete. A request with the tagged field gets the coverage instead, and judges for itself.
func (h *Handlers) listCovered(ctx context.Context, r *protocol.Request, request, response *kmsg.Tags, list func()) error {
	if h.Coverage == nil {
		list()
		return nil
	}
	tagged := adminapi.Has(request)
	if !tagged {
		// librdkafka does not retry COORDINATOR_LOAD_IN_PROGRESS in a list.
		h.holdWhile(ctx, r, coordinatorHold, func() bool { return !h.Coverage.Complete(h.Coverage.Served()) })
	}
	coverage := h.Coverage.Served()
	list()
	// Leaderships may change during the listing, so only what was served throughout counts.
	before, after := len(coverage.Served), h.Coverage.Served().Served
	coverage.Served = slices.DeleteFunc(coverage.Served, func(partition int) bool { return !slices.Contains(after, partition) })
	switch {
	case tagged:
		adminapi.Put(response, coverage)
		return nil
	case len(coverage.Served) < before, !h.Coverage.Complete(coverage):
		// Also for a takeover that has failed: the broker repeats it, and Java's listTransactions
		// retries no other error.
		return kerr.CoordinatorLoadInProgress
	default:
		return nil
	}
}
