package api

// ListTransactions, key 66, v0 (KIP-664).
//
// Lists the transactional ids that this broker coordinates and the client may describe. Unknown
// states in the filter are returned as such.
//
// Deviations:
//   - While a coordinator partition is loading, no transactions are listed (Kafka lists the others
//     beside COORDINATOR_LOAD_IN_PROGRESS), because tools take an unlisted transaction for a
//     hanging one.

import (
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

func (h *Handlers) listTransactions(ctx context.Context, r *protocol.Request, request *kmsg.ListTransactionsRequest) (kmsg.Response, error) {
	response := responseTo[*kmsg.ListTransactionsResponse](request)
	response.UnknownStateFilters, response.TransactionStates = []string{}, []kmsg.ListTransactionsResponseTransactionState{}
	list, err := h.Transactions.ListTransactions(ctx, coordinator.TransactionFilter{States: once(request.StateFilters), ProducerIDs: request.ProducerIDFilters})
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	if err != nil {
		response.ErrorCode = codeOf(err)
		return response, nil
	}
	response.UnknownStateFilters = append(response.UnknownStateFilters, list.UnknownStates...)
	for _, listed := range list.Transactions {
		if h.mayTransact(r.Conn, auth.Describe, listed.ID) != nil {
			continue
		}
		row := kmsg.NewListTransactionsResponseTransactionState()
		row.TransactionalID, row.ProducerID, row.TransactionState = listed.ID, listed.ProducerID, listed.State.String()
		response.TransactionStates = append(response.TransactionStates, row)
	}
	return response, nil
}
