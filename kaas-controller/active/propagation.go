package active

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// ErrUnconfirmed means that a broker may still use an older version of the assignment. Its text
// reaches clients, whose tools recognize it.
var ErrUnconfirmed = errors.New("the change is stored, but not every broker has confirmed it")

const (
	// confirmTimeout is how long Propagated waits for a broker.
	confirmTimeout = 5 * time.Second
	// mayServeFor is how long a fenced broker is expected to confirm changes, unless it is known to
	// have stopped. It may only be cut off, and still serve clients. There has to be a bound, because
	// a machine that has lost its power looks the same.
	mayServeFor = time.Minute
)

// Propagated waits until every broker that may still serve clients has applied a version of the
// assignment. It is for changes that revoke access. Unlike Applied, it therefore also waits for
// brokers without a session, and for those that were fenced within the last minute and may still
// run. It waits five seconds at most. Any error wraps ErrUnconfirmed and names the brokers.
func (o *Controller) Propagated(ctx context.Context, version assignment.Version) error {
	ctx, cancel := context.WithTimeout(ctx, confirmTimeout)
	defer cancel()
	stopped := map[string]bool{} // by peer address, for those that were probed
	tick := time.NewTicker(decideInterval)
	defer tick.Stop()
	for {
		o.mu.Lock()
		late := o.unconfirmed(version)
		progress := o.progress
		o.mu.Unlock()
		var nodes []int32
		mayConfirm := false // one of those brokers was heard recently, so waiting may help
		for _, b := range late {
			// Only a fenced broker, for which leads is false, is probed. If its process has
			// stopped, it serves no clients, and need not confirm.
			if _, probed := stopped[b.Peer]; !probed && !b.leads() {
				stopped[b.Peer] = o.hasStopped(ctx, b.Peer)
			}
			if stopped[b.Peer] {
				continue
			}
			nodes = append(nodes, b.ID)
			mayConfirm = mayConfirm || time.Since(b.heard) < confirmTimeout
		}
		if len(nodes) == 0 {
			return nil
		}
		if !mayConfirm || ctx.Err() != nil || o.hasEnded() {
			return fmt.Errorf("%w: brokers %v may go by the former state until they reach the controller or the cluster directory", ErrUnconfirmed, nodes)
		}
		select {
		case <-progress:
		case <-tick.C:
		case <-ctx.Done():
		}
	}
}

// unconfirmed returns copies of the brokers that may still serve clients, and have not reported
// that they have applied version. They are in order of their ids.
func (o *Controller) unconfirmed(version assignment.Version) []broker {
	var late []broker
	for _, id := range slices.Sorted(maps.Keys(o.brokers)) {
		b := o.brokers[id]
		mayServe := b.leads() || time.Now().Before(b.mayServeUntil)
		if mayServe && b.said.Applied.Compare(version) < 0 {
			late = append(late, *b)
		}
	}
	return late
}

// setServingDeadline records, before a broker's state changes, how long it may still serve clients
// once it is fenced.
func (o *Controller) setServingDeadline(b *broker, now time.Time) {
	b.mayServeUntil = now.Add(mayServeFor)
	// A broker that has shut down serves no clients. It has shut down if it closed its session
	// while draining, or if its session has timed out (silent) and it has removed its heartbeat.
	closedSession := !b.silent && o.finishedShutdown(b)
	removedHeartbeat := b.silent && o.loop.dirHeartbeats.liveness(b.ID) == gone
	if closedSession || removedHeartbeat {
		b.mayServeUntil = time.Time{}
	}
}

// hasStopped reports whether the port at address refuses connections, as it does without a process.
func (o *Controller) hasStopped(ctx context.Context, address string) bool {
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	return o.options.Refuses(ctx, address)
}
