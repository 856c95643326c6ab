package coordinator

import (
	"context"
	"fmt"
	"time"

	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
	"github.com/kaas-rs/kaas/kaas-coordinator/txn"
)

// markerTimeout is how long a request waits for the markers of the last transaction. They are
// placed in moments, while a client that has to retry backs off for 20 ms or more.
const markerTimeout = 100 * time.Millisecond

// awaitMarkers returns when no markers are owed, or owed for too long to wait. What the request
// comes to is another question.
func (c *Coordinator) awaitMarkers(ctx context.Context, id string) error {
	id = normal(id)
	led, err := c.enter(id)
	if err != nil {
		return err
	}
	var complete chan struct{}
	if t := led.open[id]; t != nil {
		complete = t.complete
	}
	led.Unlock()
	if complete == nil {
		return nil
	}
	timer := time.NewTimer(markerTimeout)
	defer timer.Stop()
	select {
	case <-complete:
	case <-timer.C:
	case <-led.ctx.Done():
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	return nil
}

// moment is what a step knows beside its transaction.
type moment struct {
	txn.Moment
	connections *connectionSet // the step may change it
}

// change is stepKnown for requests that would change something if no markers were owed.
func (c *Coordinator) change(ctx context.Context, id string, decide func(txn.Transaction, moment) txn.Step) error {
	if id == "" {
		return ErrInvalidTransactionRequest
	}
	if err := c.awaitMarkers(ctx, id); err != nil {
		return err
	}
	return c.stepKnown(ctx, id, decide)
}

// stepKnown is step for a registered transactional id.
func (c *Coordinator) stepKnown(ctx context.Context, id string, decide func(txn.Transaction, moment) txn.Step) error {
	_, err := c.step(ctx, id, func(t txn.Transaction, known bool, at moment) txn.Step {
		if !known {
			return txn.Step{Refusal: ErrInvalidProducerIDMapping}
		}
		return decide(t, at)
	})
	return err
}

// step makes one step of a transaction and waits until the answer is certain. A refusal rests on
// the transaction as much as a grant: a coordinator that was replaced would fence the rightful
// producer.
func (c *Coordinator) step(
	ctx context.Context, id string, decide func(t txn.Transaction, known bool, at moment) txn.Step,
) (txn.Transaction, error) {
	id = normal(id)
	if id == "" {
		return txn.Transaction{}, ErrInvalidTransactionRequest
	}
	arrived := arrivalOf(ctx)
	led, err := c.enter(id)
	if err != nil {
		return txn.Transaction{}, err
	}
	t, rests := led.transaction(id)
	at := moment{Moment: txn.Moment{Now: c.options.Stamp(), Next: led.slot.Next()}, connections: led.connections(id)}
	if known := led.transactions[id]; known != nil {
		at.Last = known.offset
	}
	step := decide(t, t.Producer != txn.NoProducer(), at)
	if step.Changed {
		rests, err = c.storeTransaction(led, id, step.Next)
	}
	if known := led.transactions[id]; known != nil && known.Producer == t.Producer {
		known.keepConnections(at.connections)
	}
	led.Unlock()
	switch {
	case err != nil:
		return txn.Transaction{}, err
	case step.Changed:
		err = waitError(ctx, rests.Wait(ctx))
	default:
		err = awaitCertain(ctx, led, rests, arrived)
	}
	if err != nil {
		return txn.Transaction{}, err
	}
	return step.Next, step.Refusal
}

// transaction returns the transaction of an id, or a new one, and what an answer about it rests on.
// The caller holds the lock.
func (l *leadership) transaction(id string) (txn.Transaction, slot.Pending) {
	if t := l.open[id]; t != nil {
		return t.Transaction, t.rests
	}
	if t := l.transactions[id]; t != nil {
		return t.Transaction, l.Barrier()
	}
	return txn.New(), l.Barrier()
}

// storeTransaction appends a transaction and then shows it. If it is decided, its markers are on
// their way as soon as that is durable. The caller holds the lock.
func (c *Coordinator) storeTransaction(led *leadership, id string, next txn.Transaction) (slot.Pending, error) {
	rests, err := c.appendTransaction(led, id, next)
	if err == nil && next.State.IsDecided() {
		c.startDelivery(led, id, next, rests)
	}
	return rests, err
}

// appendTransaction is storeTransaction without the markers.
func (c *Coordinator) appendTransaction(led *leadership, id string, next txn.Transaction) (slot.Pending, error) {
	value, err := next.Encode()
	if err != nil {
		return slot.Pending{}, fmt.Errorf("encode transaction: %w", err)
	}
	known := newTransaction(id, next, value, led.slot.Next())
	if err := led.mayStoreTransaction(led.transactions[id], known); err != nil {
		return slot.Pending{}, err
	}
	rests, err := led.slot.Append(slot.Record{Key: slot.TransactionKey(id), Value: value})
	if err != nil {
		return slot.Pending{}, appendError(err)
	}
	if before := led.transactions[id]; before != nil {
		led.transactionBytes -= int64(before.bytes)
		known.continueEpoch(before)
	}
	led.transactions[id] = known
	led.transactionBytes += int64(known.bytes)
	led.noteOpen(id, known, rests, time.Now())
	return rests, nil
}
