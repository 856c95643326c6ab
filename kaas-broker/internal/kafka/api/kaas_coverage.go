package api

import (
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/worktime"
	"github.com/kaas-rs/kaas/kaas-protocol"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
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
		h.awaitCoordinators(ctx, r)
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

// awaitCoordinators holds a request while coordinator partitions load, because librdkafka does not
// retry COORDINATOR_LOAD_IN_PROGRESS in a list.
func (h *Handlers) awaitCoordinators(ctx context.Context, r *protocol.Request) {
	defer worktime.Pause(ctx)()
	ctx, cancel := context.WithDeadline(ctx, r.Received.Add(maxHold))
	defer cancel()
	for !h.Coverage.Complete(h.Coverage.Served()) {
		if retry.Sleep(ctx, metadataHoldRecheck) != nil {
			return
		}
	}
}
