package api_test

import (
	"context"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/api"
	"github.com/kaas-rs/kaas/kaas-coordinator"
)

// verifier is a transaction coordinator whose verifications a test decides.
type verifier struct {
	api.Transactions
	verify func() error
}

func (v *verifier) VerifyPartitions(context.Context, string, coordinator.Producer, []coordinator.TransactionPartition) ([]error, error) {
	return []error{nil}, v.verify()
}

func verifiedWriter(t *testing.T, verify func() error) *writer {
	t.Helper()
	b := groupBench(t)
	b.topic("t", 1)
	w := b.writer("w")
	w.add(3, "t", 0)
	b.handlers.Transactions = &verifier{b.handlers.Transactions, verify}
	return w
}

// A leader learns only the kind of a coordinator's refusal, so its message names all causes.
func TestMessagesOfRefusedBatches(t *testing.T) {
	for name, c := range map[string]struct {
		refusal error
		version int16
		code    *kerr.Error
		names   []string
	}{
		"another epoch":       {coordinator.ErrProducerFenced, 10, kerr.InvalidProducerEpoch, []string{"ended", "timed out", "repair", "initialized again"}},
		"another producer id": {coordinator.ErrInvalidProducerIDMapping, 10, kerr.InvalidProducerIDMapping, []string{"expired", "never initialized", "another producer id"}},
		"no transaction":      {coordinator.ErrInvalidTransactionState, 10, kerr.InvalidTxnState, []string{"not added", "ended"}},
		"abortable":           {coordinator.ErrInvalidTransactionState, 11, kerr.TransactionAbortable, []string{"not added", "ended"}},
		"no coordinator":      {coordinator.ErrLoading, 10, kerr.NotEnoughReplicas, []string{"could not be verified", "loading"}},
	} {
		t.Run(name, func(t *testing.T) {
			w := verifiedWriter(t, func() error { return c.refusal })
			request := w.produceRequest("t", "x")
			request.Version = c.version
			row := ask[*kmsg.ProduceResponse](w.b, request).Topics[0].Partitions[0]
			expectCode(t, "produce", row.ErrorCode, c.code)
			if row.ErrorMessage == nil {
				t.Fatal("there is no message")
			}
			for _, cause := range c.names {
				if !strings.Contains(*row.ErrorMessage, cause) {
					t.Errorf("%q lacks %q", *row.ErrorMessage, cause)
				}
			}
			if strings.Contains(*row.ErrorMessage, c.code.Description) {
				t.Errorf("%q repeats the code's own cause", *row.ErrorMessage)
			}
		})
	}
}

// A client that has given a batch up can abort, and use its sequence in the next transaction.
func TestBatchOfAClosedConnectionBeginsNoTransaction(t *testing.T) {
	ctx, disconnect := context.WithCancel(t.Context())
	defer disconnect()
	w := verifiedWriter(t, func() error {
		disconnect()
		return nil
	})
	request := w.produceRequest("t", "aborted", "too")
	header, finish := w.b.start(ctx, request)
	reply, err := finish(t.Context())
	must.Succeed(t, err)
	late := read[*kmsg.ProduceResponse](w.b, header, request, reply).Topics[0].Partitions[0]
	expectCode(t, "the late batch", late.ErrorCode, kerr.RequestTimedOut)
	next := ask[*kmsg.ProduceResponse](w.b, w.produceRequest("t", "next")).Topics[0].Partitions[0]
	if next.ErrorCode != 0 || next.BaseOffset != 0 {
		t.Errorf("the next batch: %+v", next)
	}
}

// The client had pipelined two batches. After its abort, it uses the first one's sequence again.
func TestBatchOfAClosedConnectionJoinsNoTransaction(t *testing.T) {
	w := verifiedWriter(t, func() error { return nil })
	expectCode(t, "the first batch", w.produce("t", "of the next transaction"), nil)

	ctx, disconnect := context.WithCancel(t.Context())
	disconnect()
	request := w.produceRequest("t", "aborted")
	header, finish := w.b.start(ctx, request)
	reply, err := finish(t.Context())
	must.Succeed(t, err)
	late := read[*kmsg.ProduceResponse](w.b, header, request, reply).Topics[0].Partitions[0]
	expectCode(t, "the late batch", late.ErrorCode, kerr.RequestTimedOut)
}
