package api

// When a partition loses its leader, Metadata and leader hints (KIP-951) send clients to the next
// one, which is still opening it. An error would cost them a backoff or a metadata refresh, both far
// longer than the takeover, and some give up after three. So the next leader holds their requests.
//
// To hold a request means to delay its answer until a new leader or coordinator is ready. Every
// such wait goes through Handlers.hold, and keeps these invariants:
//
//   - It has a deadline. For a takeover, that counts from the loss of the leader (holdDeadline).
//   - It only delays. The handler looks at the state again afterwards, and answers by that, whether
//     or not the hold has expired.
//   - It does not poll, but sleeps until a takeover ends, Deps.Changes announces a change, or a
//     known time has come.
//   - Its time does not count against the client's request quota (worktime.Pause).

import (
	"context"
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/metric"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/worktime"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/ownership"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-protocol"
	"github.com/kaas-rs/kaas/kaas-storage"
)

const (
	// maxHold is how long Metadata names the next leader, and how long that broker holds requests.
	maxHold = 3 * time.Second
	// briefHold replaces maxHold where the wait for one partition would also delay the records of
	// others. It is still better than an error, after which clients back off.
	briefHold = 500 * time.Millisecond
	// coordinatorHold is how long a request waits for a new coordinator. It counts from each
	// request's arrival: after a deadline that all shared, retries would fail at once and be used
	// up sooner.
	coordinatorHold = 2 * time.Second
)

// awaitUnfenced briefly holds a request for the list of brokers while this broker has just started
// and is still fenced. Until then, the list may be empty or outdated.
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
	takingOver := func() bool {
		return h.Groups.Status(group) != nil && h.Cluster.Coordinator(group) == h.Broker.NodeID
	}
	if takingOver() && profileOf(r.Conn).awaitsCoordinator {
		h.holdWhile(ctx, r, coordinatorHold, takingOver)
	}
}

// holdWhile holds a request while pending returns true, but no longer than limit after its arrival.
// pending is called again only after Deps.Changes announces a change, so it must depend on nothing
// else.
func (h *Handlers) holdWhile(ctx context.Context, r *protocol.Request, limit time.Duration, pending func() bool) {
	deadline := r.Received.Add(limit)
	h.holdUntil(ctx, r.Header.Key, deadline, func() time.Time {
		if pending() {
			return deadline
		}
		return time.Time{}
	})
}

// holdUntil holds a request while the time that due returns is in the future, and until deadline at
// most. Thousands of requests may be held in a failover, which needs the CPU. So they sleep, and due
// is called again only at that time, or after a change that Deps.Changes announces.
func (h *Handlers) holdUntil(ctx context.Context, key int16, deadline time.Time, due func() time.Time) {
	// The channel is taken before each call of due, so that no change can fall between the two.
	changed := h.Changes.Next()
	wait := time.Until(due())
	if wait <= 0 {
		return
	}
	h.hold(ctx, key, deadline, func(ctx context.Context) {
		timer := time.NewTimer(wait)
		defer timer.Stop()
		for wait > 0 {
			select {
			case <-changed:
			case <-timer.C:
			case <-ctx.Done():
				return
			}
			changed = h.Changes.Next()
			wait = time.Until(due())
			timer.Reset(wait)
		}
	})
}

// awaitPartition is partition, but holds the request during a takeover.
func (h *Handlers) awaitPartition(ctx context.Context, r *protocol.Request, topic *catalog.Topic, index int32) (*storage.Partition, error) {
	p, err := h.partition(topic, index)
	if until, held := holdDeadline(err, r.Received, briefHold); held && isHeldBriefly(r, err) {
		p, err = h.holdForTakeover(ctx, r.Header.Key, topic, index, until)
	}
	// This may follow a brief hold, if a producer has made the partition busy meanwhile.
	if until, held := holdDeadline(err, r.Received, maxHold); held && !isHeldBriefly(r, err) {
		p, err = h.holdForTakeover(ctx, r.Header.Key, topic, index, until)
	}
	return p, err
}

// isHeldBriefly reports whether an OffsetForLeaderEpoch request has met the throttled takeover of
// an idle partition. A consumer validates all its moved partitions before it fetches, and retries
// without a limit, so its idle partitions must not delay the busy ones.
func isHeldBriefly(r *protocol.Request, err error) bool {
	takeover, is := errors.AsType[*ownership.TakeoverError](err)
	return is && takeover.Throttled && r.Header.Key == kmsg.OffsetForLeaderEpoch.Int16()
}

// holdDeadline reports whether, and until when, a request waits for a partition that returned err.
// until is zero unless err is that of a takeover.
//
// The limit counts from the loss of the leader, or from the request's arrival if that is earlier.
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
	return until, time.Now().Before(until)
}

// holdForTakeover holds a request until the takeover of a partition ends or the deadline passes,
// and then looks the partition up again.
func (h *Handlers) holdForTakeover(ctx context.Context, key int16, topic *catalog.Topic, index int32, until time.Time) (*storage.Partition, error) {
	// Await's error may wrap the deadline, which must not reach the client as REQUEST_TIMED_OUT.
	h.hold(ctx, key, until, func(ctx context.Context) { _, _ = h.Partitions.Await(ctx, topic, index) })
	return h.Partitions.Partition(topic, index)
}

// hold runs wait with a deadline, and records its duration in Deps.Holds. After the deadline it
// does nothing.
func (h *Handlers) hold(ctx context.Context, key int16, until time.Time, wait func(context.Context)) {
	began := time.Now()
	if !began.Before(until) {
		return
	}
	defer worktime.Pause(ctx)()
	limited, cancel := context.WithDeadline(ctx, until)
	defer cancel()
	wait(limited)
	outcome := "ended"
	if !time.Now().Before(until) {
		outcome = "expired"
	} else if ctx.Err() != nil {
		return // the client is gone, or its fetch has found other records
	}
	h.Holds.Record(ctx, time.Since(began).Seconds(),
		metric.WithAttributes(attribute.String("api", kmsg.NameForKey(key)), attribute.String("outcome", outcome)))
}

// takeover lets a long poll watch a partition that this broker is still taking over, in place of
// the partition's log.
type takeover struct {
	handlers *Handlers
	key      int16 // of the request
	topic    *catalog.Topic
	index    int32
	until    time.Time
}

// Watch signals once, when the hold has ended. It waits on its own goroutine, so that the long poll
// continues to serve the other partitions.
func (t takeover) Watch(changed chan<- struct{}) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	go func() {
		// The result is dropped, because the long poll looks the partition up again when it wakes.
		_, _ = t.handlers.holdForTakeover(ctx, t.key, t.topic, t.index, t.until)
		select {
		case changed <- struct{}{}:
		case <-ctx.Done():
		}
	}()
	return cancel
}
