package coordinator

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/kaas-rs/kaas/kaas-coordinator/group"
)

// errStalled is COORDINATOR_NOT_AVAILABLE, as for a write that times out in Kafka.
var errStalled = fmt.Errorf("%w: the volume did not respond within offsets.commit.timeout.ms", group.ErrNotAvailable)

// reconnectGrace is the time that a member has to find the coordinator again after an outage.
const reconnectGrace = 4 * time.Second

// enterUnlessStalled is enter for commits and heartbeats. A connection serves its requests in order,
// so their timeouts would add up if each one waited for a stalled volume.
func (c *Coordinator) enterUnlessStalled(id string) (*leadership, error) {
	led, err := c.enter(id)
	if err == nil && led.stalled {
		led.Unlock()
		return nil, errStalled
	}
	return led, err
}

// settleInTime is settle with OffsetConfig.CommitTimeout. An append stays queued after a timeout.
func (c *Coordinator) settleInTime(ctx context.Context, led *leadership, a committed, arrived time.Time) ([]error, error) {
	timeout := c.options.Offsets.CommitTimeout
	if timeout <= 0 {
		return a.settle(ctx, led, arrived)
	}
	ctx, cancel := context.WithTimeoutCause(ctx, timeout, errStalled)
	defer cancel()
	results, err := a.settle(ctx, led, arrived)
	if errors.Is(err, errStalled) {
		led.stallUntilSettled(a, arrived)
	}
	return results, err
}

func (l *leadership) stallUntilSettled(a committed, arrived time.Time) {
	l.Lock()
	defer l.Unlock()
	if l.ended || l.stalled {
		return
	}
	l.stalled = true
	l.timers.Go(func() {
		_, _ = a.settle(l.ctx, l, arrived) // a failure ends the leadership
		l.Lock()
		defer l.Unlock()
		l.stalled = false
	})
}

// noteAnswer records a response that may have renewed a session in the client's view.
func (l *leadership) noteAnswer() { l.answeredAfter.Store(int64(time.Since(l.began))) }

// pastLeadership is what this process remembers of its last leadership of a slot.
type pastLeadership struct {
	epoch    int32
	answered time.Time // zero if there was no leadership
}

func (l *leadership) past() pastLeadership {
	return pastLeadership{epoch: l.epoch, answered: l.began.Add(time.Duration(l.answeredAfter.Load()))}
}

// outage returns for how long no coordinator has answered the members of a slot that was taken over
// from the epoch previous. It is 0 if another broker may have led the slot meanwhile.
func (p pastLeadership) outage(previous int32) time.Duration {
	if p.answered.IsZero() || previous != p.epoch {
		return 0
	}
	return time.Since(p.answered)
}

// shortenSessions counts an outage against the sessions of classic groups. librdkafka discards its
// member id after a session timeout without a response. If that id got a whole new session, the next
// rebalance would wait for it.
func (l *leadership) shortenSessions(outage time.Duration) {
	l.Lock()
	defer l.Unlock()
	for _, e := range l.groups {
		if g, classic := e.membership.(*classicGroup); classic {
			g.live.ShortenSessions(outage, reconnectGrace)
		}
	}
}
