package api

// ListTransactions, key 66, v0-v2 (KIP-664; KIP-994: a duration from v1; KIP-1152: a pattern for
// the id from v2).
//
// Lists the transactional ids that this broker coordinates and the client may describe. Unknown
// states in the filter are returned as such.
//
// Deviations:
//   - An incomplete list waits and fails as that of ListGroups does, but has no transactions (Kafka
//     lists the others), because tools take an unlisted transaction for a hanging one.
//   - The pattern may have 1,024 bytes and compile to about 4,096 instructions. A larger one gets
//     INVALID_REGULAR_EXPRESSION.

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/saturate"
	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

func (h *Handlers) listTransactions(ctx context.Context, r *protocol.Request, request *kmsg.ListTransactionsRequest) (kmsg.Response, error) {
	response := responseTo[*kmsg.ListTransactionsResponse](request)
	response.UnknownStateFilters, response.TransactionStates = []string{}, []kmsg.ListTransactionsResponseTransactionState{}
	var list coordinator.TransactionList
	var err error
	incomplete := h.listCovered(ctx, r, &request.UnknownTags, &response.UnknownTags, func() {
		list, err = h.Transactions.ListTransactions(ctx, transactionFilter(request))
	})
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	if err = cmp.Or(incomplete, err); err != nil {
		response.ErrorCode = codeOf(err)
		return response, nil //nolint:nilerr // the response has the error
	}
	response.UnknownStateFilters = append(response.UnknownStateFilters, list.UnknownStates...)
	response.TransactionStates = slices.Grow(response.TransactionStates, len(list.Transactions))
	for _, listed := range list.Transactions {
		if !h.hasACL(r.Conn, auth.Describe, auth.TransactionalID, listed.ID) {
			continue
		}
		row := kmsg.NewListTransactionsResponseTransactionState()
		row.TransactionalID, row.ProducerID, row.TransactionState = listed.ID, listed.ProducerID, listed.State.String()
		response.TransactionStates = append(response.TransactionStates, row)
	}
	return response, nil
}

func transactionFilter(request *kmsg.ListTransactionsRequest) coordinator.TransactionFilter {
	filter := coordinator.TransactionFilter{
		States: once(request.StateFilters), ProducerIDs: request.ProducerIDFilters, IDPattern: textOf(request.TransactionalIDPattern),
	}
	if request.Version >= 1 && request.DurationFilterMillis >= 0 {
		filter.LongerThan = new(saturate.Duration(request.DurationFilterMillis, time.Millisecond))
	}
	return filter
}
