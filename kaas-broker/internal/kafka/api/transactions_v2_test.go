package api_test

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/api"
	"github.com/kaas-rs/kaas/kaas-coordinator"
)

// transactionsV2 enables the second protocol in the coordinator.
func transactionsV2(s *setup) {
	s.groups.Features = func() coordinator.Features { return coordinator.Features{TransactionsV2: true} }
}

// verifications are the values of transaction.partition.verification.enable.
func verifications(t *testing.T) map[string]func(*setup) {
	t.Helper()
	return map[string]func(*setup){
		"with verification": func(*setup) {},
		"without verification": func(s *setup) {
			brokerValues(t, "transaction.partition.verification.enable=false")(s)
			s.groups.Transactions.SkipVerification = true
		},
	}
}

// produceAt writes one record to topic "t" and returns the code.
func (w *writer) produceAt(version int16) int16 {
	w.b.t.Helper()
	request := w.produceRequest("t", "x")
	request.Version = version
	code := ask[*kmsg.ProduceResponse](w.b, request).Topics[0].Partitions[0].ErrorCode
	if code == 0 {
		w.sequence++
	}
	return code
}

// endV2 ends the transaction and continues with the epoch of the response.
func (w *writer) endV2(commit bool) {
	w.b.t.Helper()
	request := kmsg.NewPtrEndTxnRequest()
	request.Version, request.TransactionalID, request.ProducerID, request.ProducerEpoch, request.Commit = 5, w.name, w.id, w.epoch, commit
	response := ask[*kmsg.EndTxnResponse](w.b, request)
	expectCode(w.b.t, "end", response.ErrorCode, nil)
	w.id, w.epoch, w.sequence = response.ProducerID, response.ProducerEpoch, 0
}

func TestWritesAddThemselves(t *testing.T) {
	for name, choose := range verifications(t) {
		t.Run(name, func(t *testing.T) {
			b := groupBench(t, transactionsV2, choose)
			topic := b.topic("t", 1)
			w := b.writer("w")
			expectCode(t, "produce", w.produceAt(12), nil)
			expectCode(t, "offsets", w.stage(5, "workers", "events", 5), nil)
			late := *w
			w.endV2(true)
			w.awaitMarkers()
			if row := b.fetchCommitted(topic, 0); row.LastStableOffset != 2 || w.epoch != late.epoch+1 {
				t.Errorf("epoch %d, %+v", w.epoch, row)
			}
			expectCode(t, "a late batch", late.produceAt(12), kerr.InvalidProducerEpoch)
			expectCode(t, "late offsets", late.stage(5, "workers", "events", 6), kerr.InvalidProducerEpoch)
		})
	}
}

// addsThen runs a function after each add, or fails the add in its place.
type addsThen struct {
	api.Transactions
	before, after func() error
}

func (a *addsThen) AddPartitionsV2(ctx context.Context, id string, p coordinator.Producer, partitions []coordinator.TransactionPartition) (int64, error) {
	if err := a.before(); err != nil {
		return -1, err
	}
	openAt, err := a.Transactions.AddPartitionsV2(ctx, id, p, partitions)
	if err != nil {
		return -1, err
	}
	return openAt, a.after()
}

func addingBench(t *testing.T) (*writer, *addsThen) {
	t.Helper()
	nothing := func() error { return nil }
	adds := &addsThen{before: nothing, after: nothing}
	b := groupBench(t, transactionsV2, func(s *setup) {
		s.transactions = func(inner api.Transactions) api.Transactions {
			adds.Transactions = inner
			return adds
		}
	})
	b.topic("t", 1)
	return b.writer("w"), adds
}

func TestMarkersDuringAnAdd(t *testing.T) {
	t.Run("of the previous transaction", func(t *testing.T) {
		w, adds := addingBench(t)
		expectCode(t, "produce", w.produceAt(12), nil)
		previous := *w
		adds.before = func() error { previous.endV2(true); previous.awaitMarkers(); return nil }
		w.epoch, w.sequence = w.epoch+1, 0
		expectCode(t, "produce", w.produceAt(12), nil)
	})
	t.Run("of this transaction, in the same epoch", func(t *testing.T) {
		w, adds := addingBench(t)
		adds.after = func() error { w.end(4, false); w.awaitMarkers(); return nil }
		expectCode(t, "produce", w.produceAt(12), kerr.InvalidTxnState)
	})
}

func TestErrorsOfAnAdd(t *testing.T) {
	w, adds := addingBench(t)
	for err, want := range map[error]*kerr.Error{
		coordinator.ErrConcurrentTransactions: kerr.ConcurrentTransactions,
		coordinator.ErrLoading:                kerr.NotEnoughReplicas,
		coordinator.ErrNotCoordinator:         kerr.NotEnoughReplicas,
		coordinator.ErrFeatureDisabled:        kerr.NotEnoughReplicas,
		coordinator.ErrProducerFenced:         kerr.InvalidProducerEpoch,
	} {
		adds.before = func() error { return err }
		expectCode(t, err.Error(), w.produceAt(12), want)
	}
}

func TestListTransactionsByPattern(t *testing.T) {
	b := groupBench(t)
	b.writer("ab")
	b.writer("abc")
	for pattern, want := range map[string][]string{
		"": {"ab", "abc"}, "ab": {"ab"}, "a|abc": {"abc"}, "b": {}, `\Qab`: {"ab"}, strings.Repeat("a", 1024): {},
		"(": nil, strings.Repeat("a", 1025): nil, strings.Repeat("a{1000}", 5): nil,
	} {
		request := kmsg.NewPtrListTransactionsRequest()
		request.Version, request.TransactionalIDPattern = 2, &pattern
		response := ask[*kmsg.ListTransactionsResponse](b, request)
		var got []string
		for _, row := range response.TransactionStates {
			got = append(got, row.TransactionalID)
		}
		if !slices.Equal(got, want) || (response.ErrorCode == kerr.InvalidRegularExpression.Code) != (want == nil) {
			t.Errorf("%.20q: %v, code %d", pattern, got, response.ErrorCode)
		}
	}
}
