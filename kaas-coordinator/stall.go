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

const (
	// reconnectGrace is the time that a member has to find the coordinator again after an outage.
	reconnectGrace = 4 * time.Second
	// heartbeatSlack is added to a heartbeat interval that the coordinator has given a member.
	heartbeatSlack = 2 * time.Second
	// minOutage keeps an ordinary move from shortening sessions: they begin anew, as in Kafka.
	minOutage = 10 * time.Second
)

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

// awaitCertainInTime is awaitCertain with OffsetConfig.CommitTimeout. An append stays queued after
// a timeout.
func (c *Coordinator) awaitCertainInTime(ctx context.Context, led *leadership, a committed, arrived time.Time) ([]error, error) {
	timeout := c.options.Offsets.CommitTimeout
	if timeout <= 0 {
		return a.awaitCertain(ctx, led, arrived)
	}
	ctx, cancel := context.WithTimeoutCause(ctx, timeout, errStalled)
	defer cancel()
	results, err := a.awaitCertain(ctx, led, arrived)
	if errors.Is(err, errStalled) {
		led.stallUntilCertain(a, arrived)
	}
	return results, err
}

func (l *leadership) stallUntilCertain(a committed, arrived time.Time) {
	l.Lock()
	defer l.Unlock()
	if l.ended || l.stalled {
		return
	}
	l.stalled = true
	l.timers.Go(func() {
		_, _ = a.awaitCertain(l.ctx, l, arrived) // a failure ends the leadership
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
	answered time.Time
}

func (l *leadership) past() *pastLeadership {
	return &pastLeadership{epoch: l.epoch, answered: l.began.Add(time.Duration(l.answeredAfter.Load()))}
}

// Unanswered returns for how long the groups of a slot have had no answer from this process. led is
// false unless its latest leadership of the slot had that epoch. The next leader needs it for
// Options.Outage.
func (c *Coordinator) Unanswered(slot int, epoch int32) (d time.Duration, led bool) {
	if slot < 0 || slot >= len(c.seats) {
		return 0, false
	}
	s := c.seats[slot].Load()
	past := c.past[slot].Load()
	if s != nil && s.led != nil { // a stalled leader does not notice that it was replaced
		past = s.led.past()
	}
	if past == nil || past.epoch != epoch {
		return 0, false
	}
	return time.Since(past.answered), true
}

// outageElsewhere asks Options.Outage, if the slot has members.
func (c *Coordinator) outageElsewhere(ctx context.Context, number int, previous int32, led *leadership) time.Duration {
	if c.options.Outage == nil || !led.hasMembers() {
		return 0
	}
	if outage := c.options.Outage(ctx, number, previous); outage >= minOutage {
		return outage
	}
	return 0
}

func (l *leadership) hasMembers() bool {
	l.Lock()
	defer l.Unlock()
	for _, e := range l.groups {
		if e.size() > 0 {
			return true
		}
	}
	return false
}

// shortenSessions counts an outage against the sessions. Otherwise a group would wait a whole session
// for members that left meanwhile, or for a member id that librdkafka has discarded.
func (l *leadership) shortenSessions(outage time.Duration) {
	if outage <= 0 {
		return
	}
	l.answeredAfter.Store(int64(time.Since(l.began) - outage)) // it lasts until the first answer
	l.Lock()
	defer l.Unlock()
	for _, e := range l.groups {
		e.shortenSessions(outage)
	}
}

func (g *classicGroup) shortenSessions(outage time.Duration) {
	g.live.ShortenSessions(outage, reconnectGrace)
}

func (g *consumerGroup) shortenSessions(outage time.Duration) {
	g.machine.ShortenSessions(outage, reconnectBy(g.led.env(g.id).Settings.HeartbeatInterval))
	g.arm(g.machine.Deadline())
}

func (g *shareGroup) shortenSessions(outage time.Duration) {
	g.members.ShortenSessions(outage, reconnectBy(g.led.shareEnv(g.id).HeartbeatInterval))
	g.timer.set(g.led, g.members.Deadline(), g)
}

func (g *streamsGroup) shortenSessions(outage time.Duration) {
	g.machine.ShortenSessions(outage, reconnectBy(g.led.streamsEnv(g.id).Settings.HeartbeatInterval))
	g.arm(g.machine.Deadline())
}

// reconnectBy returns when a live member will have sent its next heartbeat.
func reconnectBy(heartbeatInterval time.Duration) time.Time {
	return time.Now().Add(max(reconnectGrace, heartbeatInterval+heartbeatSlack))
}
