package exactlyonce

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-coordinator"
)

// courier carries the markers of a process over a network that loses and delays them, to whichever
// process leads when they arrive. What is on its way arrives also when the sender has given up, was
// replaced or is dead.
type courier struct {
	world *memory
	from  *testcluster.Process
}

// Deliver implements coordinator.Delivery.
func (c courier) Deliver(ctx context.Context, m coordinator.Marker, to []coordinator.TransactionPartition) []error {
	failures := slices.Repeat([]error{errors.New("the markers were lost")}, len(to))
	if !c.from.AwaitThaw() {
		return failures
	}
	late, lost := c.world.road()
	if lost {
		return failures
	}
	answer := make(chan []error, 1)
	c.world.background.Go(func() {
		time.Sleep(late)
		arriving, cancel := context.WithTimeout(context.Background(), 30*time.Second)
		defer cancel()
		delivery, _ := c.world.deliveries.Load(c.world.leader.Load())
		answer <- delivery.(coordinator.Delivery).Deliver(arriving, m, to)
	})
	select {
	case errs := <-answer:
		c.from.AwaitThaw()
		return errs
	case <-ctx.Done():
		return failures
	}
}
