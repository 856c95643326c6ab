package api

// ListTransactions, key 66, v0-v2 (KIP-664; KIP-994: a duration from v1; KIP-1152: a pattern for
// the id from v2).
//
// Lists the transactional ids that this broker coordinates and the client may describe. Unknown
// states in the filter are returned as such.
//
// Deviations:
//   - While a coordinator partition is loading, no transactions are listed (Kafka lists the others
//     beside COORDINATOR_LOAD_IN_PROGRESS), because tools take an unlisted transaction for a
//     hanging one.
//   - The pattern may have 1,024 bytes and compile to 4,096 instructions. A larger one gets
//     INVALID_REGULAR_EXPRESSION.

import (
	"context"
	"math"
	"regexp"
	"regexp/syntax"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

func (h *Handlers) listTransactions(ctx context.Context, r *protocol.Request, request *kmsg.ListTransactionsRequest) (kmsg.Response, error) {
	response := responseTo[*kmsg.ListTransactionsResponse](request)
	response.UnknownStateFilters, response.TransactionStates = []string{}, []kmsg.ListTransactionsResponseTransactionState{}
	list, err := h.matchingTransactions(ctx, request)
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

// matchingTransactions applies the filters of a request. The pattern is matched here, outside the
// locks of the coordinator's slots.
func (h *Handlers) matchingTransactions(ctx context.Context, request *kmsg.ListTransactionsRequest) (coordinator.TransactionList, error) {
	pattern, err := compileIDPattern(textOf(request.TransactionalIDPattern))
	if err != nil {
		return coordinator.TransactionList{}, err
	}
	filter := coordinator.TransactionFilter{States: once(request.StateFilters), ProducerIDs: request.ProducerIDFilters}
	if request.Version >= 1 && request.DurationFilterMillis >= 0 {
		const longest = math.MaxInt64 / int64(time.Millisecond)
		filter.LongerThan = new(time.Duration(min(request.DurationFilterMillis, longest)) * time.Millisecond)
	}
	list, err := h.Transactions.ListTransactions(ctx, filter)
	if pattern != nil {
		list.Transactions = slices.DeleteFunc(list.Transactions, func(listed coordinator.ListedTransaction) bool {
			return ctx.Err() != nil || !slices.Equal(pattern.FindStringIndex(listed.ID), []int{0, len(listed.ID)})
		})
	}
	return list, err
}

// Limits of a pattern for transactional ids. Matching takes time in proportion to the instructions,
// which a repetition such as x{1000} multiplies.
const (
	maxIDPatternBytes        = 1024
	maxIDPatternInstructions = 4096
)

// compileIDPattern returns nil for an empty pattern. The result prefers the longest match, so that
// it finds a match of the whole id if there is one.
func compileIDPattern(text string) (*regexp.Regexp, error) {
	if text == "" {
		return nil, nil
	}
	if len(text) > maxIDPatternBytes {
		return nil, kerr.InvalidRegularExpression
	}
	parsed, err := syntax.Parse(text, syntax.Perl)
	if err != nil {
		return nil, kerr.InvalidRegularExpression
	}
	if program, err := syntax.Compile(parsed.Simplify()); err != nil || len(program.Inst) > maxIDPatternInstructions {
		return nil, kerr.InvalidRegularExpression
	}
	pattern, err := regexp.Compile(text)
	if err != nil {
		return nil, kerr.InvalidRegularExpression
	}
	pattern.Longest()
	return pattern, nil
}
