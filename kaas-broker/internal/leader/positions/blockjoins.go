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
	// blockTimeout outlasts a coordinator's failover. A damaged one must not prevent a restore.
	blockTimeout  = 10 * time.Second
	blockInterval = 500 * time.Millisecond
)

// BlockJoins keeps the consumers of a topic from getting new positions until stop is called. It
// repeats Coordinator.BlockJoins for all coordinator partitions, and returns once each of them is
// ready, or has failed.
func (c Client) BlockJoins(ctx context.Context, topic string, id uuid.UUID) (stop func(), _ error) {
	stopped, stopRenewing := context.WithCancel(ctx)
	errs := make([]error, c.Slots())
	var waiting, renewing sync.WaitGroup
	for number := range errs {
		waiting.Go(func() {
			r := request{Slot: number, Topic: topic, ID: id, Evict: true, BlockJoins: true}
			answer, err := c.ask(ctx, blockTimeout, r)
			for answer.Waiting && retry.Sleep(ctx, blockInterval) == nil {
				answer, err = c.ask(ctx, blockTimeout, r)
			}
			errs[number] = err
			if !answer.Blocked {
				return
			}
			renewing.Go(func() {
				for retry.Sleep(stopped, 4*blockInterval) == nil {
					_, _ = c.call(ctx, r) // Evict removes the members if the block has expired
				}
			})
		})
	}
	waiting.Wait()
	// A renewal under way must end first, or it would begin another block after Evict.
	return func() { stopRenewing(); renewing.Wait() }, cmp.Or(errs...)
}
