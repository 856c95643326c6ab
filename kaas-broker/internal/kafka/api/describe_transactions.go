package api

// DescribeTransactions, key 65, v0 (KIP-664).
//
// Lists only the partitions that the client is authorized to describe.
//
// Deviations:
//   - The groups of a transaction do not appear as partitions of __consumer_offsets.
//   - Partitions are sorted.
//   - Transactions that do not fit into a response of 64 MiB get INVALID_REQUEST.

import (
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

func (h *Handlers) describeTransactions(ctx context.Context, r *protocol.Request, request *kmsg.DescribeTransactionsRequest) (kmsg.Response, error) {
	response := responseTo[*kmsg.DescribeTransactionsResponse](request)
	budget := budgetFor(r)
	defer budget.fit()
	response.TransactionStates = make([]kmsg.DescribeTransactionsResponseTransactionState, len(request.TransactionalIDs))
	forEachID(ctx, r, parallelDescriptions, len(request.TransactionalIDs), func(ctx context.Context, i int) {
		response.TransactionStates[i] = h.describeTransaction(ctx, r.Conn, budget, request.TransactionalIDs[i])
	})
	return response, ctx.Err()
}

func (h *Handlers) describeTransaction(
	ctx context.Context, conn *protocol.Conn, budget *responseBudget, id string,
) kmsg.DescribeTransactionsResponseTransactionState {
	row := kmsg.NewDescribeTransactionsResponseTransactionState()
	row.TransactionalID, row.Topics = id, []kmsg.DescribeTransactionsResponseTransactionStateTopic{}
	described := coordinator.TransactionDescription{}
	err := h.mayTransact(conn, auth.Describe, id)
	if err == nil {
		err = budget.left()
	}
	if err == nil {
		described, err = h.Transactions.DescribeTransaction(ctx, id)
	}
	if err == nil {
		err = budget.take(ctx, sizeOfTransaction(id, described))
	}
	if err != nil {
		row.ErrorCode = codeOf(err)
		return row
	}
	row.State, row.TimeoutMillis, row.StartTimestamp = described.State.String(), int32(described.Timeout.Milliseconds()), described.Start
	row.ProducerID, row.ProducerEpoch = described.Producer.ID, described.Producer.Epoch
	for _, p := range described.Partitions {
		if last := len(row.Topics) - 1; last >= 0 && row.Topics[last].Topic == p.Topic {
			row.Topics[last].Partitions = append(row.Topics[last].Partitions, p.Partition)
		} else if h.seesTopic(conn, p.Topic) {
			row.Topics = append(row.Topics, kmsg.DescribeTransactionsResponseTransactionStateTopic{Topic: p.Topic, Partitions: []int32{p.Partition}})
		}
	}
	return row
}

// sizeOfTransaction is about what a transaction takes in the answer.
func sizeOfTransaction(id string, described coordinator.TransactionDescription) int {
	size := rowBytes + len(id)
	for _, p := range described.Partitions {
		size += rowBytes + len(p.Topic)
	}
	return size
}
