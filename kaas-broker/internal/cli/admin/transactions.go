package admin

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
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

// ListTransactions lists the transactional ids that the client may describe, in order.
func (c *Client) ListTransactions(ctx context.Context, onlyOpen bool) ([]TransactionSummary, error) {
	var listed kadm.ListedTransactions
	err := retry(ctx, func() (err error) {
		listed, err = c.adm.ListTransactions(ctx, nil, nil)
		return shardError(err)
	})
	if err != nil {
		return nil, fmt.Errorf("list transactions: %w", err)
	}
	list := []TransactionSummary{}
	for _, t := range listed.Sorted() {
		if !onlyOpen || t.State == stateOngoing || strings.HasPrefix(t.State, "Prepare") {
			list = append(list, TransactionSummary{t.TxnID, t.State, t.ProducerID, t.Coordinator})
		}
	}
	return list, nil
}

// TransactionalIDs lists the ids of the brokers that answer, in order.
func (c *Client) TransactionalIDs(ctx context.Context) ([]string, error) {
	listed, err := c.adm.ListTransactions(ctx, nil, nil)
	return listed.TransactionalIDs(), err
}

// DescribeTransactions describes transactional ids.
func (c *Client) DescribeTransactions(ctx context.Context, ids []string) []Transaction {
	var all []Transaction
	for _, id := range unique(ids) {
		t, err := c.transaction(ctx, id)
		t.ID, t.Error = id, errorText(err)
		all = append(all, t)
	}
	return all
}

func (c *Client) transaction(ctx context.Context, id string) (Transaction, error) {
	var described kadm.DescribedTransaction
	err := retry(ctx, func() error {
		all, err := c.adm.DescribeTransactions(ctx, id)
		if err != nil {
			return shardError(err)
		}
		described, err = all.On(id, nil)
		return cmp.Or(err, described.Err)
	})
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
	return t, err
}

// AbortTransactions aborts the open transactions of these ids by fencing their producers, as a
// restart of each producer would. An id without an open transaction is left alone.
func (c *Client) AbortTransactions(ctx context.Context, ids []string, dryRun bool) []Outcome {
	var outcomes []Outcome
	for _, id := range unique(ids) {
		o := Outcome{Name: id, Action: Aborted}
		t, err := c.transaction(ctx, id)
		switch {
		case err != nil:
		case t.State != stateOngoing:
			o.Action = Unchanged
		case !dryRun:
			err = c.fence(ctx, &t)
		}
		o.finish(dryRun, err)
		outcomes = append(outcomes, o)
	}
	return outcomes
}

// fence returns when the coordinator has completed the abort.
func (c *Client) fence(ctx context.Context, t *Transaction) error {
	request := kmsg.NewPtrInitProducerIDRequest()
	request.TransactionalID, request.TransactionTimeoutMillis = &t.ID, t.TimeoutMillis
	return retry(ctx, func() error {
		response, err := request.RequestWith(ctx, c.raw)
		if err != nil {
			return err
		}
		return kerr.ErrorForCode(response.ErrorCode)
	})
}
