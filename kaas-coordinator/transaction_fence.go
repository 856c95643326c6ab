package coordinator

import (
	"cmp"
	"context"
	"time"

	"github.com/kaas-rs/kaas/kaas-coordinator/txn"
)

// OpenTransaction returns the ongoing transaction of an id whose slot is served here. Unlike
// DescribeTransaction it does not check the slot's claim, so the result may be outdated. The caller
// must not change its slices.
//
// Errors: ErrLoading and ErrNotCoordinator.
func (c *Coordinator) OpenTransaction(id string) (_ txn.Transaction, found bool, _ error) {
	id = normal(id)
	led, err := c.enter(id)
	if err != nil {
		return txn.Transaction{}, false, err
	}
	defer led.Unlock()
	t, _ := led.transaction(id)
	return t, t.State == txn.Ongoing, nil
}

// FenceTransactions calls choose for each transaction of a slot that is ongoing or waits for its
// markers. It aborts the chosen ongoing ones and fences their producers, and returns when that is
// durable. choose runs under the slot's lock, and must not block.
//
// Errors: ErrLoading, ErrNotCoordinator, group.ErrNotAvailable when there is no disk space, and
// ctx's.
func (c *Coordinator) FenceTransactions(ctx context.Context, number int, choose func(id string, t txn.Transaction) bool) error {
	led, err := c.findSlot(number)
	if err != nil {
		return err
	}
	var failure error
	err = led.runAndAwaitCertain(ctx, time.Now(), func() {
		for id, known := range led.open {
			t := known.Transaction
			if !choose(id, t) || t.State != txn.Ongoing {
				continue
			}
			step := t.Register(txn.Registration{Expected: txn.NoProducer()}, -1, txn.Moment{Now: c.options.Stamp(), Next: led.slot.Next()})
			if _, failure = c.storeTransaction(led, id, step.Next); failure != nil {
				return
			}
			c.log.Warn().Str("transactional_id", id).Int64("producer_id", t.Producer.ID).Msg("transaction was aborted, and its producer fenced")
		}
	})
	return cmp.Or(failure, err)
}
