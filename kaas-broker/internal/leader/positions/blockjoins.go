package positions

import (
	"cmp"
	"context"
	"sync"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

const (
	// holdTimeout outlasts a coordinator's failover. A damaged one must not prevent a restore.
	holdTimeout  = 10 * time.Second
	holdInterval = 500 * time.Millisecond
)

// Hold repeats Coordinator.HoldMembers for all coordinator partitions until stop is called. It
// returns once each of them is ready, or has failed.
func (c Client) Hold(ctx context.Context, topic string, id uuid.UUID) (stop func(), _ error) {
	stopped, stopRenewing := context.WithCancel(ctx)
	errs := make([]error, c.Slots())
	var waiting, renewing sync.WaitGroup
	for number := range errs {
		waiting.Go(func() {
			r := request{Slot: number, Topic: topic, ID: id, Evict: true, Hold: true}
			answer, err := c.ask(ctx, holdTimeout, r)
			for answer.Waiting && retry.Sleep(ctx, holdInterval) == nil {
				answer, err = c.ask(ctx, holdTimeout, r)
			}
			if errs[number] = err; !answer.Held {
				return
			}
			renewing.Go(func() {
				for retry.Sleep(stopped, 4*holdInterval) == nil {
					_, _ = c.call(ctx, r) // Evict removes the members of a hold that has expired
				}
			})
		})
	}
	waiting.Wait()
	// A renewal under way must end first, or it would begin another hold after Evict.
	return func() { stopRenewing(); renewing.Wait() }, cmp.Or(errs...)
}
