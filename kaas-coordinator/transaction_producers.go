package coordinator

import (
	"context"
	"math"
	"time"

	"github.com/kaas-rs/kaas/kaas-coordinator/txn"
)

// FoundProducer is the transactional id that has a producer id.
type FoundProducer struct {
	TransactionalID string
	// Retired means that an abort at the highest epoch has ended the producer id, so no commit can
	// follow. Retiring means that such an abort follows the markers of a stored decision.
	Retired, Retiring bool
}

// FindProducers returns those of the producer ids that belong to a slot's transactional ids. The
// result is certain, so a producer id that no slot has can never commit.
//
// Errors: ErrLoading, ErrNotCoordinator, and ctx's.
func (c *Coordinator) FindProducers(ctx context.Context, number int, producerIDs []int64) (map[int64]FoundProducer, error) {
	led, err := c.findSlot(number)
	if err != nil {
		return nil, err
	}
	wanted := make(map[int64]bool, len(producerIDs))
	for _, id := range producerIDs {
		wanted[id] = true
	}
	found := map[int64]FoundProducer{}
	err = led.runAndAwaitCertain(ctx, time.Now(), func() {
		for id, t := range led.transactions {
			if !wanted[t.Producer.ID] {
				continue
			}
			aborted := t.State == txn.PrepareAbort || t.State == txn.CompleteAbort
			found[t.Producer.ID] = FoundProducer{TransactionalID: id, Retired: aborted && t.Producer.Epoch == math.MaxInt16, Retiring: t.stale}
		}
	})
	if err != nil {
		return nil, err
	}
	return found, nil
}

// Losses has an entry for each served slot whose log has lost records in a repair: the offset after
// the last gap. Those records may have added partitions to a transaction, which then get no marker.
func (c *Coordinator) Losses() map[int]int64 {
	losses := map[int]int64{}
	for number := range c.seats {
		if led, err := c.findSlot(number); err == nil && led.slot.LossEnd() > 0 {
			losses[number] = led.slot.LossEnd()
		}
	}
	return losses
}
