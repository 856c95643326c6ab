package api

// When a partition moves, its old leader sends clients to the new one (KIP-951), which is still
// opening it. An error would cost them a backoff or a metadata refresh, both far longer than the
// takeover. So the new leader holds their requests.

import (
	"context"
	"errors"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/worktime"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/ownership"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-protocol"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

// maxHold is the longest that takeovers delay a request.
const maxHold = 2 * time.Second

// awaitUnfenced holds a request for the list of brokers, which may still be empty or outdated.
func (h *Handlers) awaitUnfenced(ctx context.Context) {
	if h.AwaitUnfenced != nil {
		defer worktime.Pause(ctx)()
		h.AwaitUnfenced(ctx)
	}
}

// awaitCoordinator holds librdkafka's commit while this broker takes over the group. A failover
// notice sends it here early, and it gives up after two retries. Other libraries are not held,
// because their records or other groups may share the connection.
func (h *Handlers) awaitCoordinator(ctx context.Context, r *protocol.Request, group string) {
	takingOver := func() bool { return h.Groups.Status(group) != nil && h.Cluster.Coordinator(group) == h.Broker.NodeID }
	if takingOver() && dropsAbsentBrokers(r.Conn) {
		holdWhile(ctx, r, takingOver)
	}
}

// holdWhile holds a request until maxHold after its arrival at most.
func holdWhile(ctx context.Context, r *protocol.Request, pending func() bool) {
	defer worktime.Pause(ctx)()
	ctx, cancel := context.WithDeadline(ctx, r.Received.Add(maxHold))
	defer cancel()
	for pending() {
		if retry.Sleep(ctx, metadataHoldRecheck) != nil {
			return
		}
	}
}

// awaitPartition is partition, but holds the request during a takeover.
func (h *Handlers) awaitPartition(ctx context.Context, r *protocol.Request, topic *catalog.Topic, index int32) (*storage.Partition, error) {
	p, err := h.partition(topic, index)
	if until, held := holdDeadline(err, r.Received, maxHold); held {
		return h.hold(ctx, topic, index, until)
	}
	return p, err
}

// holdDeadline reports whether, and until when, a request waits for a partition that returned err.
//
// The limit counts from the start of the takeover, or from the request's arrival if that is earlier.
// A connection's requests wait one after the other, so with a limit of its own for each the delays
// would add up, and a takeover that hangs would slow the other partitions for as long as it lasts.
func holdDeadline(err error, received time.Time, limit time.Duration) (until time.Time, held bool) {
	takeover, is := errors.AsType[*ownership.TakeoverError](err)
	if !is {
		return time.Time{}, false
	}
	until = takeover.Since.Add(limit)
	if received.Before(takeover.Since) {
		until = received.Add(limit)
	}
	return until, true
}

func (h *Handlers) hold(ctx context.Context, topic *catalog.Topic, index int32, until time.Time) (*storage.Partition, error) {
	defer worktime.Pause(ctx)()
	ctx, cancel := context.WithDeadline(ctx, until)
	defer cancel()
	// Await's error may wrap the deadline, which must not reach the client as REQUEST_TIMED_OUT.
	_, _ = h.Partitions.Await(ctx, topic, index)
	return h.Partitions.Partition(topic, index)
}
