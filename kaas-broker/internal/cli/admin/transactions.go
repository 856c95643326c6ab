package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/display"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
)

// TransactionSummary is a transactional id in a list.
type TransactionSummary struct {
	ID          string `json:"transactionalId"`
	State       string `json:"state"`
	ProducerID  int64  `json:"producerId"`
	Coordinator int32  `json:"coordinator"`
}

// Transaction is the current transaction of a transactional id.
type Transaction struct {
	TransactionSummary

	ProducerEpoch int16              `json:"producerEpoch"`
	TimeoutMillis int32              `json:"timeoutMs"`
	Started       time.Time          `json:"started,omitzero"`
	Partitions    map[string][]int32 `json:"partitions"` // by topic
	Error         string             `json:"error,omitempty"`
}

const stateOngoing = "Ongoing"

// ListTransactions lists the transactional ids that the client may describe, in order. Beside an
// error, the list is incomplete.
func (c *Client) ListTransactions(ctx context.Context, onlyOpen bool) ([]TransactionSummary, error) {
	request := kmsg.NewPtrListTransactionsRequest()
	adminapi.Put(&request.UnknownTags, adminapi.Coverage{})
	responses, err := askCoordinators(ctx, c, request, func(r *kmsg.ListTransactionsResponse) (int16, *kmsg.Tags) { return r.ErrorCode, &r.UnknownTags })
	if err != nil {
		err = fmt.Errorf("list transactions: %w", err)
	}
	list := []TransactionSummary{}
	for broker, response := range responses {
		for _, t := range response.TransactionStates {
			if state := t.TransactionState; !onlyOpen || state == stateOngoing || strings.HasPrefix(state, "Prepare") {
				list = append(list, TransactionSummary{t.TransactionalID, state, t.ProducerID, broker})
			}
		}
	}
	slices.SortFunc(list, func(a, b TransactionSummary) int { return cmp.Compare(a.ID, b.ID) })
	return slices.CompactFunc(list, func(a, b TransactionSummary) bool { return a.ID == b.ID }), err
}

// TransactionalIDs lists the ids of the brokers that answer, in order.
func (c *Client) TransactionalIDs(ctx context.Context) ([]string, error) {
	request := kmsg.NewPtrListTransactionsRequest()
	adminapi.Put(&request.UnknownTags, adminapi.Coverage{}) // see servedGroups
	response, err := request.RequestWith(ctx, c.raw)
	if response == nil {
		return nil, err
	}
	ids := make([]string, len(response.TransactionStates))
	for i := range ids {
		ids[i] = response.TransactionStates[i].TransactionalID
	}
	return unique(ids), cmp.Or(err, kerr.ErrorForCode(response.ErrorCode))
}

// DescribeTransactions asks for all ids at once. Only one with an error that may pass, or without an
// answer, gets requests of its own: kadm drops the rest of a response after an id that the ACLs deny.
func (c *Client) DescribeTransactions(ctx context.Context, ids []string) []Transaction {
	ids = unique(ids)
	var together kadm.DescribedTransactions
	if len(ids) > 1 {
		ctx, cancel := withPartOf(ctx, checkTimeout)
		defer cancel()
		together, _ = c.adm.DescribeTransactions(ctx, ids...)
	}
	all := make([]Transaction, len(ids))
	for i, id := range ids {
		described, answered := together[id]
		err := described.Err
		if !answered || isTransient(err) {
			err = retry(ctx, func() error {
				alone, err := c.adm.DescribeTransactions(ctx, id)
				described, answered = alone[id]
				return answerOf(answered, described.Err, err)
			})
		}
		all[i] = transactionOf(id, &described)
		all[i].Error = errorText(err)
	}
	return all
}

func transactionOf(id string, described *kadm.DescribedTransaction) Transaction {
	t := Transaction{
		TransactionSummary: TransactionSummary{id, described.State, described.ProducerID, described.Coordinator},
		ProducerEpoch:      described.ProducerEpoch, TimeoutMillis: described.TimeoutMillis, Partitions: map[string][]int32{},
	}
	if described.StartTimestamp > 0 {
		t.Started = time.UnixMilli(described.StartTimestamp).UTC()
	}
	for _, topic := range described.Topics.Sorted() {
		t.Partitions[topic.Topic] = slices.Sorted(slices.Values(topic.Partitions))
	}
	return t
}

// AbortTransactions aborts the open transactions of these ids by fencing their producers, as a
// restart of each producer would. An id without an open transaction is left alone.
func (c *Client) AbortTransactions(ctx context.Context, ids []string, dryRun bool) []Outcome {
	all := c.DescribeTransactions(ctx, ids)
	errs := inParallel(all, func(t Transaction) error {
		switch {
		case t.Error != "":
			return errors.New(t.Error)
		case t.State != stateOngoing || dryRun:
			return nil
		}
		return c.fence(ctx, &t)
	})
	outcomes := make([]Outcome, len(all))
	for i, t := range all {
		o := Outcome{Name: t.ID, Action: Aborted}
		if t.Error == "" && t.State != stateOngoing {
			o.Action = Unchanged
		} else {
			o.warnf("the abort discards the records and offsets of the open transaction of %s, in: %s", t.ID, display.PartitionSet(t.Partitions))
		}
		o.finish(dryRun, errs[i])
		outcomes[i] = o
	}
	return outcomes
}

// fence returns when the coordinator has completed the abort.
func (c *Client) fence(ctx context.Context, t *Transaction) error {
	return retry(ctx, func() error { return c.requestFence(ctx, t) })
}

// requestFence fails with CONCURRENT_TRANSACTIONS from the decision until all markers are written.
func (c *Client) requestFence(ctx context.Context, t *Transaction) error {
	request := kmsg.NewPtrInitProducerIDRequest()
	request.TransactionalID, request.TransactionTimeoutMillis = &t.ID, t.TimeoutMillis
	response, err := request.RequestWith(ctx, c.raw)
	if err != nil {
		return err
	}
	return kerr.ErrorForCode(response.ErrorCode)
}

// OpenTransaction names a transaction by its first record in one partition.
type OpenTransaction struct {
	Topic       string
	Partition   int32
	StartOffset int64
}

// AbortHanging writes an abort marker for a transaction that no coordinator will end (KIP-664).
func (c *Client) AbortHanging(ctx context.Context, t OpenTransaction, dryRun bool) Outcome {
	o := Outcome{Name: fmt.Sprintf("transaction at offset %d of %s-%d", t.StartOffset, t.Topic, t.Partition), Action: Aborted}
	o.warnf("the abort discards the records of the %s", o.Name)
	p, err := c.hangingProducer(ctx, t)
	if err == nil && !dryRun {
		err = c.writeAbortMarker(ctx, p)
	}
	o.finish(dryRun, err)
	return o
}

// hangingProducer refuses a transaction that a coordinator could still commit in other partitions.
func (c *Client) hangingProducer(ctx context.Context, t OpenTransaction) (p kadm.DescribedProducer, err error) {
	if _, err := c.topicWith(ctx, t.Topic, []int32{t.Partition}); err != nil {
		return p, err
	}
	var producers []kadm.DescribedProducer
	err = retry(ctx, func() error {
		described, err := c.adm.DescribeProducers(ctx, kadm.TopicsSet{t.Topic: {t.Partition: {}}})
		producers = described.SortedProducers()
		return cmp.Or(shardError(err), described[t.Topic].Partitions[t.Partition].Err)
	})
	i := slices.IndexFunc(producers, func(p kadm.DescribedProducer) bool { return p.CurrentTxnStartOffset == t.StartOffset })
	if err != nil || i < 0 {
		return p, cmp.Or(err, errors.New("no open transaction begins there"))
	}
	p = producers[i]
	open, err := c.ListTransactions(ctx, true)
	if i := slices.IndexFunc(open, func(t TransactionSummary) bool { return t.ProducerID == p.ProducerID }); i >= 0 {
		err = fmt.Errorf("its producer has an open transaction under the transactional id %q; abort that id instead", open[i].ID)
	}
	return p, err
}

func (c *Client) writeAbortMarker(ctx context.Context, p kadm.DescribedProducer) error {
	written, err := c.adm.WriteTxnMarkers(ctx, kadm.TxnMarkers{
		ProducerID: p.ProducerID, ProducerEpoch: p.ProducerEpoch, CoordinatorEpoch: max(p.CoordinatorEpoch, 0),
		Topics: kadm.TopicsSet{p.Topic: {p.Partition: {}}},
	})
	written.EachPartition(func(r kadm.TxnMarkersPartitionResponse) { err = cmp.Or(err, r.Err) })
	return shardError(err)
}
