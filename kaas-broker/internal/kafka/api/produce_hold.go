package api

import (
	"context"
	"time"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
)

// awaitTakeovers holds the request for its partitions that are being taken over. It blocks the
// connection's reader, so no later batch can pass a held one. Half of the request's timeout is left
// for the commit.
func (c *produceCall) awaitTakeovers(ctx context.Context, received time.Time, timeout time.Duration) {
	// All are promoted before the first wait, so that their takeovers run together.
	for i := range c.appends {
		pending := &c.appends[i]
		if _, held := holdDeadline(pending.err, received, maxHold); held && c.handlers.MarkBusy != nil {
			c.handlers.MarkBusy(pending.topic, pending.sent.Partition)
		}
	}
	limit := min(maxHold, timeout/2)
	for i := range c.appends {
		pending := &c.appends[i]
		until, _ := holdDeadline(pending.err, received, limit)
		if until.IsZero() {
			continue
		}
		// This runs even after the deadline, because the partition may have opened during the wait
		// for another one.
		partition, err := c.handlers.holdForTakeover(ctx, c.request.Key(), pending.topic, pending.sent.Partition, until)
		pending.found(partition, err, c.handlers.Limits)
	}
}

func isIdempotent(records []byte) bool {
	return hasBatchHeader(records) && batch.Batch(records).ProducerID() >= 0
}
