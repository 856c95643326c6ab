package api

// EndTxn, key 26, v0-v3.
//
// The response is sent once the decision is durable. The markers follow at once, and make committed
// records visible to read_committed consumers. Until then, the producer's next transaction gets
// CONCURRENT_TRANSACTIONS.
//
// Deviations: none.

import (
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

func (h *Handlers) endTxn(ctx context.Context, r *protocol.Request, request *kmsg.EndTxnRequest) (kmsg.Response, error) {
	response := responseTo[*kmsg.EndTxnResponse](request)
	err := h.mayTransact(r.Conn, auth.Write, request.TransactionalID)
	if err == nil {
		producer := coordinator.Producer{ID: request.ProducerID, Epoch: request.ProducerEpoch}
		err = h.Transactions.EndTransaction(ctx, request.TransactionalID, producer, request.Commit)
	}
	response.ErrorCode = codeOf(fencedFrom(knowsFenced, request.Version, err))
	return response, ctx.Err()
}
