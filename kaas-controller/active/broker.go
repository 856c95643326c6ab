package active

import (
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// broker is the controller's state for one node id, and outlives the broker's processes and
// sessions. Controller.mu guards it. In the comments of its fields, "it" is the broker.
//
// A new controller begins with the brokers of the last assignment, which have no session and no
// report yet. The fields up to cutOff then record what happens:
//
//	event                               effect
//	a process joins                     session is replaced; left, mustProbe and gone are cleared
//	that process is a new one           reported and said are cleared too
//	a report arrives                    reported and said are set
//	the connection closes               left is set, and mustProbe if there was no warning
//	the probe finds the port closed     gone is set
//	no message for sessionTimeout       silent is set, and perhaps cutOff, until it is heard again
//
// These are only observations. Controller.judge derives State from them and from the directory
// heartbeat. It fences a broker that is gone at once, but a silent one only on further evidence.
type broker struct {
	assignment.Broker // what the controller has decided, for its entry in the next assignment

	session   *session  // the newest; nil before it joins this controller, and after end
	left      bool      // that session's connection has closed
	mustProbe bool      // the close came without warning, so its port must be probed
	heard     time.Time // when its session timeout last began, normally at its last message

	reported bool   // its process has sent a report; until then, the assignment is trusted
	said     Report // the last report

	gone string // why its process is known to be dead; empty if it is not
	why  string // the reason for State

	silent bool // its session has timed out
	cutOff bool // it is silent, but its directory heartbeat continues
	// alikeAt is the last time at which clients reached both this broker and the controller, or
	// neither of them; see reachDiffers.
	alikeAt time.Time

	// fencedIn is the first version of the assignment that shows it fenced, or zero. Once it has
	// applied that version, it knows that it must renew the leaderships that it keeps; see
	// knowsOfFence.
	fencedIn assignment.Version

	// A fenced broker may not know that it is fenced, and may serve clients until mayServeUntil. So
	// Propagated asks for its confirmation until then. The time is zero after a clean shutdown.
	mayServeUntil time.Time

	// These decide whether it is a standby; see Controller.updateStandbys.
	joined     time.Time             // when its process first joined this controller
	writes     map[string]writeState // by volume
	losses     map[string]loss       // of its last report, for each volume and for its timers
	peaks      map[string]peak       // what is remembered of the losses in earlier reports
	worseSince time.Time             // since when it has been a suspect; else zero
	fault      assignment.Standby    // why it is a suspect, once that is confirmed
	backoff    backoff
	erratic    bool // it has had write errors recently, so balancing leaves it out

	load brokerLoad

	// A new process reports assignment.Settling while it waits for DNS, and is a standby meanwhile.
	// dnsWaitWaived overrules that report when no better broker can lead; see waiveDNSWaits.
	dnsWaitWaived bool

	heartbeats []Heartbeat   // the most recent ones, for operators; no decision uses them
	changes    []StateChange // likewise
}

func (b *broker) inSession() bool { return b.session != nil && !b.left }

// end ends the session from the controller's side, if there is one, and passes err to the broker.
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
