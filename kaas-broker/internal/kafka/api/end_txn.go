package api

// EndTxn, key 26, v0-v5 (KIP-890: v5 raises the epoch).
//
// The response is sent once the decision is durable. The markers follow at once, and make committed
// records visible to read_committed consumers. Until then, the producer's next transaction gets
// CONCURRENT_TRANSACTIONS.
//
// v5 returns the producer id and epoch of the next transaction, and may abort when no transaction
// is open.
//
// Deviations:
//   - Below v5, a request that may be a delayed one of an earlier transaction gets
//     CONCURRENT_TRANSACTIONS, and the next one on its connection is served (KAFKA-17754). That
//     applies to connections that were open when the transaction began or the coordinator took it
//     over, and that have added nothing to it since.
//   - A commit waits until the leader of each of the transaction's partitions has said that it knows
//     of no damage. With known damage it gets CONCURRENT_TRANSACTIONS.
//   - When the epochs are exhausted, the response with the new producer id follows the markers.
//   - A v5 request with the previous epoch counts as a retry only if the second protocol raised
//     that epoch, and otherwise gets PRODUCER_FENCED.
//   - Once a new instance of the producer has sent InitProducerId, a v5 request of its predecessor
//     gets PRODUCER_FENCED (Kafka: only after that InitProducerId has succeeded).

import (
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-coordinator/txn"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

func (h *Handlers) endTxn(ctx context.Context, r *protocol.Request, request *kmsg.EndTxnRequest) (kmsg.Response, error) {
	response := responseTo[*kmsg.EndTxnResponse](request)
	producer := coordinator.Producer{ID: request.ProducerID, Epoch: request.ProducerEpoch}
	next := txn.NoProducer()
	err := h.mayTransact(r.Conn, auth.Write, request.TransactionalID)
	switch {
	case err != nil:
	case request.Version >= endTxnV2:
		next, err = h.Transactions.EndTransactionV2(ctx, request.TransactionalID, producer, request.Commit)
	default:
		err = h.Transactions.EndTransaction(withConnection(ctx, r), request.TransactionalID, producer, request.Commit)
	}
	response.ProducerID, response.ProducerEpoch = next.ID, next.Epoch
	response.ErrorCode = codeOf(fencedFrom(knowsFenced, request.Version, err))
	return response, ctx.Err()
}
