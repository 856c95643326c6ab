package coordinator

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/kaas-rs/kaas/kaas-coordinator/group"
	"github.com/kaas-rs/kaas/kaas-coordinator/txn"
)

// Producer is one instance of a producer; see package txn.
type Producer = txn.Producer

// TransactionPartition names a partition that takes part in a transaction; see package txn.
type TransactionPartition = txn.Partition

// InitProducer is what a transactional producer registers with.
type InitProducer struct {
	Timeout time.Duration // after which its transactions are aborted
	// Producer is what the producer believes to be (KIP-360, v3 and above); -1 and -1 when it does
	// not say.
	Producer Producer
}

// InitProducerID is an InitProducerId request of a transactional producer: it gets an epoch that
// fences every other instance of it. An open transaction is aborted first; meanwhile the answer is
// ErrConcurrentTransactions.
//
// Errors: ErrInvalidTransactionRequest, ErrInvalidTransactionTimeout, ErrLoading,
// ErrNotCoordinator, ErrProducerFenced, ErrConcurrentTransactions, group.ErrNotAvailable when there
// is no disk space or no producer id, and ctx's.
func (c *Coordinator) InitProducerID(ctx context.Context, id string, r InitProducer) (Producer, error) {
	switch {
	case id == "", (r.Producer.ID == -1) != (r.Producer.Epoch == -1):
		return txn.NoProducer(), ErrInvalidTransactionRequest
	case r.Timeout <= 0 || r.Timeout > c.transactions.Load().MaxTimeout:
		return txn.NoProducer(), ErrInvalidTransactionTimeout
	}
	return c.stepProducer(ctx, id, func(t txn.Transaction, _ bool, fresh int64, at moment) txn.Step {
		return t.Register(txn.Registration{Timeout: r.Timeout, Expected: r.Producer}, fresh, at.Moment)
	})
}

// stepProducer waits for outstanding markers, makes a step that may need a new producer id, and
// returns the producer that results from it.
func (c *Coordinator) stepProducer(
	ctx context.Context, id string, decide func(t txn.Transaction, known bool, fresh int64, at moment) txn.Step,
) (Producer, error) {
	if err := c.awaitMarkers(ctx, id); err != nil {
		return txn.NoProducer(), err
	}
	fresh := int64(-1)
	for {
		t, err := c.step(ctx, id, func(t txn.Transaction, known bool, at moment) txn.Step {
			return decide(t, known, fresh, at)
		})
		switch {
		case err == nil:
			return t.Producer, nil
		case !errors.Is(err, txn.ErrProducerIDNeeded):
			return txn.NoProducer(), err
		}
		// It may have to ask the disk, which must not happen under a slot's lock.
		if fresh, err = c.nextProducerID(ctx); err != nil {
			return txn.NoProducer(), err
		}
	}
}

var errNoProducerIDs = errors.New("no source of producer ids is configured")

func (c *Coordinator) nextProducerID(ctx context.Context) (int64, error) {
	if c.options.ProducerIDs == nil {
		return -1, fmt.Errorf("%w: %w", group.ErrNotAvailable, errNoProducerIDs)
	}
	id, err := c.options.ProducerIDs.Next(ctx)
	switch {
	case err == nil && id >= 0:
		return id, nil
	case err == nil:
		err = errNoProducerIDs
	case ctx.Err() != nil:
		return -1, context.Cause(ctx)
	}
	return -1, fmt.Errorf("%w: next producer id: %w", group.ErrNotAvailable, err)
}

// AddPartitions is an AddPartitionsToTxn request: the partitions take part in the producer's
// transaction, which begins if there is none. It returns when that is durable: from then on they
// get a marker.
//
// Errors: ErrInvalidTransactionRequest, ErrLoading, ErrNotCoordinator, ErrInvalidProducerIDMapping,
// ErrProducerFenced, ErrConcurrentTransactions, group.ErrNotAvailable when there is no disk space,
// and ctx's.
func (c *Coordinator) AddPartitions(ctx context.Context, id string, p Producer, partitions []TransactionPartition) error {
	return c.change(ctx, id, func(t txn.Transaction, at moment) txn.Step {
		return at.connections.noteAdd(ctx, t, t.Add(p, partitions, nil, at.Moment))
	})
}

// AddOffsets is an AddOffsetsToTxn request: offsets of the group may be committed in the producer's
// transaction. The rest is as for AddPartitions.
func (c *Coordinator) AddOffsets(ctx context.Context, id string, p Producer, groupID string) error {
	groups := []string{normal(groupID)}
	err := c.change(ctx, id, func(t txn.Transaction, at moment) txn.Step {
		return at.connections.noteAdd(ctx, t, t.Add(p, nil, groups, at.Moment))
	})
	if err == nil {
		c.noteAddForStaging(ctx, groups[0], p)
	}
	return err
}

// EndTransaction is an EndTxn request. It returns when the decision is durable and this process
// still owned the slot then: from then on nothing but the decided outcome can come. The markers are
// placed afterwards; until they are, the next transaction waits a moment and then meets
// ErrConcurrentTransactions. For delayed requests, see [WithConnection].
//
// Errors: ErrInvalidTransactionRequest, ErrLoading, ErrNotCoordinator, ErrInvalidProducerIDMapping,
// ErrProducerFenced, ErrConcurrentTransactions, ErrInvalidTransactionState, group.ErrNotAvailable
// when there is no disk space, and ctx's.
func (c *Coordinator) EndTransaction(ctx context.Context, id string, p Producer, commit bool) error {
	_, err := c.end(ctx, id, func(t txn.Transaction, _ int64, at moment) txn.Step {
		return at.connections.checkEnd(ctx, t, t.End(p, commit, at.Moment))
	})
	return err
}

// VerifyPartitions is an AddPartitionsToTxn request that only asks (v4, KIP-890): the results are
// one error for each partition, nil or ErrInvalidTransactionState. A coordinator in another process
// is asked if it has the transaction ([Options].Peers), for ten seconds at most. The slot's claim
// was checked after the call began. A marker of the producer that reaches the partition meanwhile
// makes the answer void.
//
// Errors: ErrInvalidTransactionRequest, ErrLoading, ErrNotCoordinator when no coordinator could be
// asked, ErrInvalidProducerIDMapping, ErrProducerFenced, ErrConcurrentTransactions, and ctx's.
func (c *Coordinator) VerifyPartitions(ctx context.Context, id string, p Producer, partitions []TransactionPartition) ([]error, error) {
	return c.verify(ctx, Verification{TransactionalID: id, Producer: p, Partitions: partitions})
}

// VerifyTransaction answers a peer, or this coordinator itself, about a transaction whose slot is
// served here. The results are one error for each partition; a group that is not part of the
// transaction is ErrInvalidTransactionState as a whole. The rest is as for VerifyPartitions.
func (c *Coordinator) VerifyTransaction(ctx context.Context, v Verification) ([]error, error) {
	var results []error
	err := c.stepKnown(ctx, v.TransactionalID, func(t txn.Transaction, _ moment) txn.Step {
		var refusal error
		results, refusal = t.Verify(v.Producer, v.Partitions)
		if refusal == nil && v.Group != "" {
			refusal = t.VerifyGroup(v.Producer, v.Group)
		}
		// Only a Produce request of the first protocol has its partitions verified.
		downgrades := refusal == nil && t.V2 && !t.Downgraded && len(v.Partitions) > 0
		t.Downgraded = t.Downgraded || downgrades
		return txn.Step{Next: t, Changed: downgrades, Refusal: refusal}
	})
	if err != nil {
		return nil, err
	}
	return results, nil
}
