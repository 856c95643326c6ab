package office

import (
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// broker is the controller's state for one node id. Office.mu guards it.
type broker struct {
	assignment.Broker // its desired entry in the assignment

	session   *session  // the newest; nil until the broker has joined this controller
	left      bool      // that session has ended
	mustProbe bool      // it ended by a reset, so the broker's port must be probed
	heard     time.Time // its last message, or else the start of this term

	reported bool   // its process has sent a report; until then, the assignment is trusted
	said     Report // the last report

	gone string // why its process is known to be dead; empty if it is not
	why  string // the reason for State

	silent bool // its session has timed out
	cutOff bool // it is silent, but its directory heartbeat continues
	// alikeAt is the last time at which clients reached both this broker and the controller, or
	// neither of them; see reachDiffers.
	alikeAt time.Time

	fencedIn assignment.Version // the first version that shows it fenced, or zero

	mayServeUntil time.Time // while it is fenced, it may still serve clients until then

	// These decide whether it is a standby; see Office.updateStandbys.
	joined     time.Time             // when its process first joined this controller
	writes     map[string]writeState // by volume
	losses     map[subject]loss      // of its last report
	peaks      map[subject]peak      // what is remembered of the losses in earlier reports
	worseSince time.Time             // since when findSuspects names it; else zero
	fault      assignment.Standby    // the reason of findSuspects, once that is confirmed
	backoff    backoff
	erratic    bool // it has had write errors recently, and is one of balancer.Cluster.Suspects

	load brokerLoad

	dnsWaitWaived bool // its process must lead, although it reports assignment.Settling

	heartbeats []Heartbeat   // the most recent ones, for operators; no decision uses them
	changes    []StateChange // likewise
}

func (b *broker) inSession() bool { return b.session != nil && !b.left }

// end ends the session, if there is one, and passes err to the broker.
func (b *broker) end(err error) {
	if b.session != nil {
		b.session.err = err
		close(b.session.ended)
		b.session = nil
	}
}

// leads reports whether a broker is known and not fenced, so that it may be assigned partitions or
// keep them. It does not say that the broker leads any now. b may be nil.
func (b *broker) leads() bool { return b != nil && b.State != assignment.Fenced }
