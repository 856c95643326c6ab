package broker

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-codec"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// What holds traffic back.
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

// Ready returns nil once every partition and every slot of the coordinator was taken over or has
// failed to be, until the broker drains. One that cannot be taken does not hold the broker back. If
// most cannot, the fault is the broker's: an upgrade must not go on to the next one. What lies on a
// volume that is away does not count, as no broker may be able to serve it. In a cluster this one
// must have joined once, and the controller must not have fenced it; that there is no controller
// later does not keep it from serving.
//
// It also asks the broker something, as a client would, and returns within two seconds, whatever
// hangs.
func (b *Broker) Ready() error {
	if b.draining.Load() {
		return errDraining
	}
	if err := b.stores.Fault(); err != nil {
		return err
	}
	return b.readiness.ask(b.findReady)
}

func (b *Broker) findReady(ctx context.Context) error {
	if err := b.cluster.Ready(); err != nil {
		return err
	}
	if err := b.askItself(ctx); err != nil {
		return err
	}
	h := b.partitionHealth()
	if n := h.Recovering + h.Slots.Recovering; n > 0 {
		return fmt.Errorf("%w: %d to go", errRecovering, n)
	}
	if failed := slices.Concat(h.Failed, h.Slots.Failed); len(failed)-h.Away > h.Served+h.Slots.Served {
		return fmt.Errorf("%w, %d of them: %s", errFailing, len(failed), failed[0].Reason)
	}
	return nil
}

// askItself sends a small request the way of those of clients, from its handler on.
func (b *Broker) askItself(ctx context.Context) error {
	request := kmsg.NewPtrDescribeClusterRequest()
	reply, err := b.describe(ctx, &protocol.Request{
		Header:   codec.RequestHeader{Key: request.Key(), Version: request.Version},
		Message:  request,
		Conn:     protocol.NewConn(protocol.ConnInfo{ID: "readiness", Listener: b.config.Listeners[0].Name, Subject: auth.Subject{Principal: protocol.Anonymous}}),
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

// readiness lets all who ask at the same time share one answer: a broker that hangs must not
// collect them.
type readiness struct {
	mu      sync.Mutex
	current *answer // nil: nobody asks
	closed  bool
	work    sync.WaitGroup
}

// answer is there when done is closed.
type answer struct {
	asked time.Time
	done  chan struct{}
	err   error
}

// ask returns what find does, or errHangs if that takes too long.
func (r *readiness) ask(find func(context.Context) error) error {
	a, err := r.begin(find)
	if err != nil {
		return err
	}
	patience := time.NewTimer(readyTimeout - time.Since(a.asked))
	defer patience.Stop()
	select {
	case <-a.done:
		return a.err
	case <-patience.C:
		return fmt.Errorf("%w for %v", errHangs, time.Since(a.asked).Round(time.Second))
	}
}

func (r *readiness) begin(find func(context.Context) error) (*answer, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.closed {
		return nil, errClosed
	}
	if r.current != nil {
		return r.current, nil
	}
	a := &answer{asked: time.Now(), done: make(chan struct{})}
	r.current = a
	r.work.Go(func() {
		ctx, cancel := context.WithTimeout(context.Background(), readyTimeout)
		defer cancel()
		a.err = find(ctx)
		r.mu.Lock()
		r.current = nil
		r.mu.Unlock()
		close(a.done)
	})
	return a, nil
}

// close waits until nobody looks at the broker any more.
func (r *readiness) close() {
	r.mu.Lock()
	r.closed = true
	r.mu.Unlock()
	r.work.Wait()
}
