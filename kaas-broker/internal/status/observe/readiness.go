package observe

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cluster"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/ownership"
	"github.com/kaas-rs/kaas/kaas-codec"
	"github.com/kaas-rs/kaas/kaas-protocol"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

// Why a broker is not ready.
var (
	errRecovering = errors.New("partitions are still being taken over")
	errDraining   = errors.New("the broker is draining")
	errFailing    = errors.New("most partitions cannot be taken over")
	errHangs      = errors.New("requests are not answered")
	errClosed     = errors.New("the broker has ended")
)

// readyTimeout is how long Ready waits for this broker's own answer. An idle one takes some
// microseconds.
const readyTimeout = 2 * time.Second

// startPoll is how often Run checks whether the broker has started.
const startPoll = 100 * time.Millisecond

// Readiness decides whether a broker should get traffic. It is safe for concurrent use.
type Readiness struct {
	broker   *Broker
	describe protocol.StartFunc // the handler of DescribeCluster
	started  atomic.Bool        // see checkStarted
	draining atomic.Bool
	checks   sharedCheck
}

// NewReadiness takes the APIs as they are served to clients.
func NewReadiness(b *Broker, apis []protocol.API) *Readiness {
	i := slices.IndexFunc(apis, func(api protocol.API) bool { return api.Key == kmsg.DescribeCluster.Int16() })
	return &Readiness{broker: b, describe: apis[i].Start}
}

// Run returns once the broker has started, or ctx has ended. Without it, a broker that is first
// probed during a later takeover would seem to be starting.
func (r *Readiness) Run(ctx context.Context) error {
	for retry.Sleep(ctx, startPoll) == nil {
		if r.broker.Cluster.Ready() == nil && r.checkStarted(r.broker.partitionHealth()) == nil {
			break
		}
	}
	return nil
}

// Drain makes Ready fail from now on.
func (r *Readiness) Drain() { r.draining.Store(true) }

// Close waits for a check under way. Afterwards the broker is not read any more.
func (r *Readiness) Close() { r.checks.close() }

// Ready returns within readyTimeout. broker.Broker.Ready has the conditions.
func (r *Readiness) Ready() error {
	if r.draining.Load() {
		return errDraining
	}
	if err := r.broker.Stores.Volumes.Fitness().Fault; err != nil {
		return err
	}
	return r.checks.run(r.check)
}

func (r *Readiness) check(ctx context.Context) error {
	if err := r.broker.Cluster.Ready(); err != nil {
		return err
	}
	if err := r.probeHandlers(ctx); err != nil {
		return err
	}
	h := r.broker.partitionHealth()
	if err := r.checkStarted(h); err != nil {
		return err
	}
	working := h.Served + h.Recovering + h.Slots.Served + h.Slots.Recovering
	damaged := slices.DeleteFunc(h.Damaged, func(d ownership.Damage) bool { return !d.Offline })
	// A broker that is short of memory for some partitions must go on serving the others.
	failed := slices.DeleteFunc(slices.Concat(h.Failed, h.Slots.Failed), func(f ownership.Failure) bool {
		return errors.Is(f.Err, storage.ErrProducersDoNotFit)
	})
	if len(failed)-h.Offline-len(damaged) > working {
		return fmt.Errorf("%w, %d of them: %s", errFailing, len(failed), failed[0].Reason)
	}
	if r.broker.Cluster.Settling(ctx) { // last: this error says that nothing else is wrong
		return cluster.ErrSettling
	}
	return nil
}

// checkStarted fails until the broker has opened the partitions that it had when it joined, so that
// a rolling restart waits for it. Later takeovers do not count: a new topic or a failover gives
// them to all brokers at once, and clients would have no broker to bootstrap from.
func (r *Readiness) checkStarted(h ownership.Health) error {
	if n := h.Recovering + h.Slots.Recovering; n > 0 && !r.started.Load() {
		return fmt.Errorf("%w: %d to go", errRecovering, n)
	}
	r.started.Store(true)
	return nil
}

// probeHandlers sends a small request through the layers that requests of clients pass.
func (r *Readiness) probeHandlers(ctx context.Context) error {
	request := kmsg.NewPtrDescribeClusterRequest()
	reply, err := r.describe(ctx, &protocol.Request{
		Header:   codec.RequestHeader{Key: request.Key(), Version: request.Version},
		Message:  request,
		Conn:     protocol.NewConn(protocol.ConnInfo{ID: "readiness", Listener: r.broker.Config.Listeners[0].Name, Subject: auth.Subject{Principal: protocol.Anonymous}}),
		Received: time.Now(),
	})(ctx)
	if err != nil {
		return fmt.Errorf("%w: %w", errHangs, err)
	}
	if reply.Message == nil {
		return errHangs
	}
	return nil
}
