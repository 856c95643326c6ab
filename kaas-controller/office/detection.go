package office

import (
	"context"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

const (
	// dialTimeout bounds the probe of whether a port refuses connections.
	dialTimeout = time.Second
	// initialDialBackoff is the time between the first two attempts; it doubles from one to the
	// next.
	initialDialBackoff = 5 * time.Millisecond
)

// dial probes the ports of brokers whose connection was reset. It retries, because the kernel
// closes the sockets of a killed process in any order, and may close the listener last.
func (o *Office) dial(ctx context.Context) {
	for _, b := range o.brokers {
		if !b.ask {
			continue
		}
		b.ask = false
		s, address := b.session, b.Peer
		o.work.Go(func() {
			ctx, cancel := context.WithTimeout(ctx, dialTimeout)
			defer cancel()
			backoff := retry.Backoff{Initial: initialDialBackoff, Max: dialTimeout}
			for !o.options.Refuses(ctx, address) {
				if retry.Sleep(ctx, backoff.Next()) != nil {
					return
				}
			}
			o.mu.Lock()
			defer o.mu.Unlock()
			if b.session == s {
				b.gone = "it closed its connection and refuses new ones"
				o.notice()
			}
		})
	}
}

// listenAnew gives every broker a new heartbeat timeout. The controller's process was stalled, so
// missed heartbeats prove nothing. A fenced broker is left out, or its old report would make it
// alive again.
func (o *Office) listenAnew(now time.Time) {
	for _, b := range o.brokers {
		if b.leads() {
			b.heard = now
		}
	}
}

// lookAtBrokers decides which brokers are alive.
func (o *Office) lookAtBrokers(now time.Time) {
	for _, b := range o.brokers {
		silent := now.Sub(b.heard) >= silence
		o.changed = o.changed || silent != b.silent
		b.silent, b.cut = silent, false
		if o.loop.dirHeartbeats.of[b.ID].Reached == o.reached() {
			b.alikeAt = now
		}
		o.noteFence(b)
		state, why := o.judge(b)
		if state == b.State {
			continue
		}
		o.options.Logger.Info().Int32("broker", b.ID).Int64("incarnation", b.Incarnation).
			Str("from", string(b.State)).Str("to", string(state)).Str("reason", why).Msg("a broker's state changes")
		b.recordChange(state, why, o.loop.dirHeartbeats.of[b.ID], now)
		o.suspect(b, now)
		if !b.leftOut() {
			o.loop.brokersChanged(now, state == assignment.Alive && !b.settling())
		}
		o.countFailure(b, state, now)
		b.State, b.why = state, why
		o.changed = true
		o.advance()
	}
}

// judge returns the state of a broker, and the reason for it.
func (o *Office) judge(b *broker) (assignment.BrokerState, string) {
	switch {
	case b.gone != "":
		return assignment.Fenced, b.gone
	case o.finishedShutdown(b):
		return assignment.Fenced, "it has stopped"
	case b.silent:
		return o.judgeSilent(b)
	case !b.reported:
		return b.State, b.why
	case b.State == assignment.Fenced && len(b.said.Led) > 0 && !b.knowsOfFence():
		return b.State, b.why
	case b.said.Stalled && o.loop.dirHeartbeats.liveness(b.ID) == still:
		return assignment.Fenced, "one of its file calls hangs"
	case b.leaving(o.loop.looked):
		if b.said.Evidence != nil && b.said.Evidence.MountLost {
			return assignment.Draining, "it has lost a mount"
		}
		if b.said.Evidence != nil && b.said.Evidence.DirectoryUnreadable {
			return assignment.Draining, "it cannot read the cluster directory in time"
		}
		return assignment.Draining, "it is shutting down"
	default:
		return assignment.Alive, "it has joined"
	}
}

func (o *Office) noteFence(b *broker) {
	if b.leads() {
		b.fencedIn = assignment.Version{}
	} else if a := o.options.Ledger.Current(); b.fencedIn == (assignment.Version{}) {
		if row, known := a.Broker(b.ID); !known || row.State == assignment.Fenced {
			b.fencedIn = a.Version
		}
	}
}

// knowsOfFence reports whether a broker has applied an assignment that shows it fenced. Clients were
// told to expect a higher leader epoch meanwhile, so it must renew the leaderships that it keeps.
func (b *broker) knowsOfFence() bool {
	return b.fencedIn != (assignment.Version{}) && b.said.Applied.Compare(b.fencedIn) >= 0
}

// finishedShutdown reports whether a draining broker has closed its session. One that never joined
// this controller, such as the previous controller, must have removed its directory heartbeat.
func (o *Office) finishedShutdown(b *broker) bool {
	if b.session == nil && !b.reported {
		return b.State == assignment.Draining && o.loop.dirHeartbeats.liveness(b.ID) == gone
	}
	return b.left && b.leaving(o.loop.looked)
}

// judgeSilent decides about a broker that has stopped reporting on its session. Its directory
// heartbeat shows whether it is alive: a controller whose network fails would otherwise take every
// partition.
func (o *Office) judgeSilent(b *broker) (assignment.BrokerState, string) {
	dirHeartbeat, liveness := o.loop.dirHeartbeats.of[b.ID], o.loop.dirHeartbeats.liveness(b.ID)
	switch {
	case b.State == assignment.Fenced:
		return b.State, b.why
	case liveness == gone:
		return assignment.Fenced, "it has stopped"
	case dirHeartbeat.Incarnation > b.Incarnation:
		return assignment.Fenced, "a newer process has its node id, and has not joined"
	case liveness == still:
		return assignment.Fenced, "its heartbeats have stopped on the network and in the cluster directory"
	case liveness == unclear:
		return b.State, b.why
	case o.reached() && o.reachDiffers(b):
		return assignment.Fenced, "neither the controller nor clients reach it"
	default:
		b.cut = true
		return b.State, b.why
	}
}

// reached reports whether clients reach the controller's broker.
func (o *Office) reached() bool {
	b := o.brokers[o.options.Node]
	return b != nil && b.said.Reached
}

// reachDiffers reports whether clients reach only one of a broker and the controller. The two
// values arrive by different paths, so a difference counts only when it has outlasted the delay of
// a heartbeat.
func (o *Office) reachDiffers(b *broker) bool { return o.loop.looked.Sub(b.alikeAt) >= beatTime }

// cutOff reports whether this controller should resign. If two brokers cannot reach each other, the
// other would be no better as controller, unless clients reach only that one.
func (o *Office) cutOff(now time.Time) bool {
	if now.Before(o.options.Settled) {
		return false
	}
	others, cut, lonely := 0, 0, false
	for _, b := range o.brokers {
		if b.ID == o.options.Node || !b.leads() {
			continue
		}
		others++
		if b.cut {
			cut++
			lonely = lonely || !o.reached() && o.reachDiffers(b)
		}
	}
	return others > 1 && 2*cut > others || lonely
}
