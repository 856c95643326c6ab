package coordinator

import (
	"context"
	"errors"

	"github.com/kaas-rs/kaas/kaas-coordinator/txn"
)

// AddPartitionsV2 adds the partitions of a Produce request of the second transaction protocol
// (KIP-890, v12 and above) to the producer's transaction, which begins if there is none. A
// coordinator in another process is asked if it has the transaction, for ten seconds at most.
//
// It returns when the partitions are durably added. Markers with an identity below openAt belong to
// earlier transactions of the producer; any other marker makes the result void.
//
// Errors: those of AddPartitions, and ErrFeatureDisabled.
func (c *Coordinator) AddPartitionsV2(ctx context.Context, id string, p Producer, partitions []TransactionPartition) (openAt int64, err error) {
	return c.add(ctx, Verification{TransactionalID: id, Producer: p, Partitions: partitions})
}

// AddToTransaction answers a peer, or this coordinator itself, about a transaction whose slot is
// served here: it adds the partitions and the group. The rest is as for AddPartitionsV2.
func (c *Coordinator) AddToTransaction(ctx context.Context, v Verification) (openAt int64, err error) {
	var groups []string
	if v.Group != "" {
		groups = []string{normal(v.Group)}
	}
	err = c.change(ctx, v.TransactionalID, func(t txn.Transaction, at moment) txn.Step {
		// A producer that already follows the protocol may continue: clients switch late or never.
		if !t.V2 && !c.options.Features().TransactionsV2 {
			return txn.Step{Refusal: ErrFeatureDisabled}
		}
		// A retry after a timeout waits for the first append, or a slow log would never grant one.
		if again := t.Add(v.Producer, v.Partitions, groups, at.Moment); t.V2 && !again.Changed {
			openAt = at.Last
			return again
		}
		openAt = at.Next
		return t.AddV2(v.Producer, v.Partitions, groups, at.Moment)
	})
	if err != nil {
		return -1, err
	}
	return openAt, nil
}

// EndTransactionV2 is an EndTxn request of the second transaction protocol (KIP-890, v5). It raises
// the epoch and returns what the producer continues with, which has a new id when the epochs are
// exhausted. It may abort when no transaction is open. The rest is as for EndTransaction.
//
// Errors: those of EndTransaction, and ErrFeatureDisabled.
func (c *Coordinator) EndTransactionV2(ctx context.Context, id string, p Producer, commit bool) (Producer, error) {
	return c.end(ctx, id, func(t txn.Transaction, fresh int64, at moment) txn.Step {
		if !t.V2 && !c.options.Features().TransactionsV2 {
			return txn.Step{Refusal: ErrFeatureDisabled}
		}
		return fenceDowngraded(t, commit, t.EndV2(p, commit, fresh, at.Moment))
	})
}

// fenceDowngraded refuses an abort after carrying it out, if the producer follows the second
// protocol and may have written with the first. franz-go does not count such writes: it aborts in
// place of the application's commit, and would report the abort's success as that of the commit.
func fenceDowngraded(t txn.Transaction, commit bool, step txn.Step) txn.Step {
	if !commit && step.Refusal == nil && t.V2 && t.Downgraded {
		step.Refusal = ErrProducerFenced
	}
	return step
}

// end runs the decision of an EndTxn request and returns the producer that results from it.
func (c *Coordinator) end(ctx context.Context, id string, decide func(t txn.Transaction, fresh int64, at moment) txn.Step) (Producer, error) {
	if id == "" {
		return txn.NoProducer(), ErrInvalidTransactionRequest
	}
	deferred := false
	attempt := func(t txn.Transaction, known bool, fresh int64, at moment) txn.Step {
		if !known {
			return txn.Step{Refusal: ErrInvalidProducerIDMapping}
		}
		step := decide(t, fresh, at)
		deferred = step.Changed && step.Refusal != nil
		return step
	}
	next, err := c.stepProducer(ctx, id, attempt)
	if deferred && errors.Is(err, ErrConcurrentTransactions) {
		// This decision is answered after its markers. Retrying here spares the client its backoff.
		return c.stepProducer(ctx, id, attempt)
	}
	return next, err
}
