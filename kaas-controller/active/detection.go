package active

// Failure detection decides which brokers are fenced. Its goal is to fence a dead broker within
// seconds, and never to fence all others because of a fault of the controller or the file server.
//
// It has three inputs: a broker's reports on its session, its heartbeat in the cluster directory,
// and whether its port refuses connections. A session timeout alone fences no broker, because the
// fault may be in the controller's own network. A second input must agree, and a directory
// heartbeat counts as stopped only while another one continues. DESIGN.md has the table of rules.
//
// judge applies the rules, in these terms:
//   - A broker is silent if it has sent nothing for sessionTimeout. b.said is its last report.
//   - The liveness of its directory heartbeat is beating, still (stopped while others continue),
//     gone (removed in a clean shutdown) or unclear. The field b.gone is something else: the reason
//     why its process is known to be dead.
//   - A broker is cut off if it is silent, but keeps its partitions because its heartbeat beats.
//     Too many of those suggest that the fault is the controller's; see shouldResign.
//   - b.leads() only says that a broker is not fenced, whether or not it has partitions.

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

// probePorts dials the brokers whose connection was reset, in the background. It retries, because
// the kernel closes the sockets of a killed process in any order, and may close the listener last.
func (o *Controller) probePorts(ctx context.Context) {
	for _, b := range o.brokers {
		if !b.mustProbe {
			continue
		}
		b.mustProbe = false
		s := b.session
		address := b.Peer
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
			if b.session == s { // otherwise the broker has joined again meanwhile
				b.gone = "it closed its connection and refuses new ones"
				o.wakeLoop()
			}
		})
	}
}

// restartTimeouts gives every broker a new session timeout. It is called after the controller's own
// process has stalled, when missing reports prove nothing. A fenced broker is left out, or its old
// report would make it alive again.
func (o *Controller) restartTimeouts(now time.Time) {
	for _, b := range o.brokers {
		if b.leads() {
			b.heard = now
		}
	}
}

// updateBrokerStates decides which brokers are alive.
func (o *Controller) updateBrokerStates(now time.Time) {
	for _, b := range o.brokers {
		silent := now.Sub(b.heard) >= sessionTimeout
		if silent != b.silent {
			o.changed = true
		}
		b.silent = silent
		b.cutOff = false // judgeSilent sets it again
		// alikeAt is the last time at which clients reached both this broker and the controller's,
		// or neither; see reachDiffers.
		if o.loop.dirHeartbeats.of[b.ID].Reached == o.reached() {
			b.alikeAt = now
		}
		o.noteFence(b)
		state, why := o.judge(b)
		if state != b.State {
			o.changeState(b, state, why, now)
		}
	}
}

// changeState gives a broker a new state. It sets b.State late, because the steps before that need
// the old one.
func (o *Controller) changeState(b *broker, state assignment.BrokerState, why string, now time.Time) {
	o.options.Logger.Info().Int32("broker", b.ID).Int64("incarnation", b.Incarnation).
		Str("from", string(b.State)).Str("to", string(state)).Str("reason", why).Msg("a broker's state changes")
	b.recordChange(state, why, o.loop.dirHeartbeats.of[b.ID], now)
	o.setServingDeadline(b, now)
	// A change of the brokers postpones balancing, unless this broker takes no part in that because
	// of its faults.
	if !b.leftOut() {
		joined := state == assignment.Alive && !b.waitsForDNS()
		o.loop.brokersChanged(now, joined)
	}
	o.countFailure(b, state, now)
	b.State = state
	b.why = why
	o.changed = true
	o.advance()
}

// judge returns the state of a broker, and the reason for it. The first rule that matches decides.
func (o *Controller) judge(b *broker) (assignment.BrokerState, string) {
	switch {
	case b.gone != "":
		return assignment.Fenced, b.gone
	case o.finishedShutdown(b):
		return assignment.Fenced, "it has stopped"
	case b.silent:
		return o.judgeSilent(b)
	case !b.reported:
		// Until its first report, the last known state is trusted.
		return b.State, b.why
	case b.State == assignment.Fenced && len(b.said.Led) > 0 && !b.knowsOfFence():
		// It still reports leaderships from before the fence. It stays fenced until it knows that
		// it must renew them, that is, take those partitions again under a higher epoch.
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

// noteFence sets b.fencedIn to the first version of the assignment that shows the broker fenced or
// lacks it, and clears it while the broker is not fenced.
func (o *Controller) noteFence(b *broker) {
	if b.leads() {
		b.fencedIn = assignment.Version{}
		return
	}
	a := o.options.Assignments.Current()
	if b.fencedIn != (assignment.Version{}) {
		return
	}
	if row, known := a.Broker(b.ID); !known || row.State == assignment.Fenced {
		b.fencedIn = a.Version
	}
}

// knowsOfFence reports whether a broker has applied an assignment that shows it fenced. Clients were
// told to expect a higher leader epoch meanwhile, so it must renew the leaderships that it keeps.
func (b *broker) knowsOfFence() bool {
	return b.fencedIn != (assignment.Version{}) && b.said.Applied.Compare(b.fencedIn) >= 0
}

// finishedShutdown reports whether a draining broker has closed its session. One that never joined
// this controller, such as the previous controller, must have removed its directory heartbeat.
func (o *Controller) finishedShutdown(b *broker) bool {
	if b.session == nil && !b.reported {
		return b.State == assignment.Draining && o.loop.dirHeartbeats.liveness(b.ID) == gone
	}
	return b.left && b.leaving(o.loop.looked)
}

// judgeSilent decides about a broker that has stopped reporting on its session. Its directory
// heartbeat shows whether it is alive: a controller whose network fails would otherwise take every
// partition. It sets b.cutOff if the broker is alive and keeps its partitions.
func (o *Controller) judgeSilent(b *broker) (assignment.BrokerState, string) {
	dirHeartbeat := o.loop.dirHeartbeats.of[b.ID]
	liveness := o.loop.dirHeartbeats.liveness(b.ID)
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
	case o.reached() && o.reachDiffers(b): // from here on, its heartbeat is beating
		return assignment.Fenced, "neither the controller nor clients reach it"
	default:
		b.cutOff = true
		return b.State, b.why
	}
}

// reached reports whether clients reach the controller's broker.
func (o *Controller) reached() bool {
	b := o.brokers[o.options.Node]
	return b != nil && b.said.Reached
}

// reachDiffers reports whether clients reach only one of a broker and the controller. The broker's
// value comes from its directory heartbeat, and the controller's from a report. So a difference
// counts only when it has outlasted the delay of a heartbeat.
func (o *Controller) reachDiffers(b *broker) bool { return o.loop.looked.Sub(b.alikeAt) >= beatTime }

// shouldResign reports whether another broker would be a better controller. That is so if most
// other brokers are cut off from this one, or if clients reach one that is cut off and not this
// one. A single other broker is no majority: if two cannot reach each other, neither is better.
// Before Options.GraceEnd it never resigns, so that a lasting fault does not cause constant
// failovers.
func (o *Controller) shouldResign(now time.Time) bool {
	if now.Before(o.options.GraceEnd) {
		return false
	}
	others, cutOff := 0, 0
	clientsReachOnlyOther := false
	for _, b := range o.brokers {
		if b.ID == o.options.Node || !b.leads() {
			continue
		}
		others++
		if !b.cutOff {
			continue
		}
		cutOff++
		if !o.reached() && o.reachDiffers(b) {
			clientsReachOnlyOther = true
		}
	}
	lostMajority := others > 1 && 2*cutOff > others
	return lostMajority || clientsReachOnlyOther
}
