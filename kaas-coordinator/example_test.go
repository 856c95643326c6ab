package coordinator_test

import (
	"context"
	"fmt"

	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-coordinator/offset"
	"github.com/kaas-rs/kaas/kaas-storage"
)

// noSlots is a source that leads nothing.
type noSlots struct{}

func (noSlots) Acquire(ctx context.Context, _ int) (*storage.Partition, error) {
	<-ctx.Done()
	return nil, context.Cause(ctx)
}

// A coordinator that leads no slot redirects every client.
func Example() {
	c := coordinator.New(coordinator.Options{Source: noSlots{}})
	ctx, stop := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() { done <- c.Run(ctx) }()

	offsets := map[offset.Partition]int64{{Topic: "orders", Partition: 0}: 42}
	_, err := c.Commit(ctx, "billing", coordinator.StandaloneCommit(offsets))
	fmt.Println(err)
	stop()
	fmt.Println(<-done)
	// Output:
	// not the coordinator
	// context canceled
}
