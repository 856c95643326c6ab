package election

import (
	"time"

	storage "github.com/kaas-rs/kaas/kaas-storage"
)

// How long the controller must appear absent before a broker claims its role.
const (
	silence = 3 * time.Second         // its heartbeat has stopped
	refusal = 1500 * time.Millisecond // and its address refuses, or denies being the controller
	turn    = 500 * time.Millisecond  // added for each broker with a lower node id
	// crashTurn replaces all three after a crash. It can be shorter than turn, because the reset of
	// the sessions reaches all brokers at the same moment.
	crashTurn = 100 * time.Millisecond
)

const (
	// maxGap caps the time that counts between two listings. A listing that hung is no evidence
	// against the controller.
	maxGap = time.Second
	// claimReads bounds, in listings, the time from a candidate's last listing until other brokers
	// can see its claim.
	claimReads = 3
	// crashReads is claimReads from the moment of a crash. The candidate first finishes its listing,
	// and makes another.
	crashReads = claimReads + 2
	// slowReads is the time, in listings, that a new claim gets for its first heartbeat. A
	// candidate makes about that many file calls in between.
	slowReads = 6
	// maxOvertaken limits the backoff for claims to 48 s, which is more than a claim may take.
	maxOvertaken = 4
)

// probe is what the network has shown of the controller.
type probe struct {
	refused bool      // its address refuses connections, or denies being the controller
	crashed time.Time // when crashEvidence showed its crash; otherwise zero
}

// vacancy follows the heartbeats of the controller, to tell when its role may be taken. The zero
// value has seen nothing.
type vacancy struct {
	seen  bool
	last  view
	quiet time.Duration // how long the controller's heartbeat and the claims have been unchanged
	again bool          // the last listing has confirmed the one before it
	known storage.Epoch // the highest claim whose holder is not about to write its first heartbeat
	// overtaken counts the claims in a row that were replaced before their first heartbeat. Each
	// doubles the time that the next one is given: a claim syncs twice, and where that takes longer
	// than silence, two brokers would replace each other's claims forever.
	overtaken int
	// aliveAfter is when the last listing began after which the controller renewed its heartbeat.
	aliveAfter time.Time
	claimedAt  time.Time // when the highest claim was first seen
}

// note records a listing. It reports whether a controller has renewed its heartbeat since the
// previous one.
func (v *vacancy) note(now view) (alive bool) {
	before := v.last
	switch {
	case !v.seen:
		v.known = now.claimed // without a heartbeat, the claim is a former controller's
		if now.shown {
			v.known = now.controller.epoch
		}
	case now.shown && (!before.shown || now.controller != before.controller):
		alive = true
		v.aliveAfter = before.began
		v.known, v.overtaken = max(v.known, now.controller.epoch), 0
	case now.claimed > before.claimed && before.claimed > v.known:
		v.overtaken = min(v.overtaken+1, maxOvertaken)
	}
	if !v.seen || now.claimed != before.claimed {
		v.claimedAt = now.began
	}
	// A claim that has not ended the controller's heartbeat by now is that of a candidate that gave way.
	if alive && now.began.Sub(v.claimedAt) >= silence {
		v.known = max(v.known, now.claimed)
	}
	v.again = v.seen && !alive && now.shown == before.shown && now.claimed == before.claimed
	if v.again {
		v.quiet += min(now.began.Sub(before.began), maxGap)
	} else {
		v.quiet = 0
	}
	v.seen, v.last = true, now
	return alive
}

// remaining is the time left of the election timeout. At 0 or less the broker may claim, provided
// that again is set. lastInLine is Options.LastInLine.
func (v *vacancy) remaining(self heartbeat, probed probe, lastInLine bool, brokers []Life) time.Duration {
	last := v.last
	timeout, place := silence, placeOf(self.node, last, brokers)
	switch {
	case last.claimed > v.known:
		timeout = max(silence<<v.overtaken, slowReads*last.took)
	case !last.shown:
		timeout = 0
		if lastInLine { // one more turn, because brokers do not read at the same moment
			place += len(brokers) + 1
		}
	case probed.crashed.After(v.aliveAfter):
		// The turns count from the crash, because each broker has seen the last heartbeat at another
		// time. A listing from before the crash never suffices.
		return time.Duration(place)*max(crashTurn, crashReads*last.took) - last.began.Sub(probed.crashed)
	case last.controller.node != self.node:
		if probed.refused {
			timeout = refusal
		}
	case last.controller.incarnation == self.incarnation, len(last.brokers) == 1:
		// The last controller was this process, which failed to renew its heartbeat, or an earlier
		// process of the only broker.
		timeout, place = 0, 0
	default:
		timeout = refusal
	}
	return timeout + time.Duration(place)*max(turn, claimReads*last.took) - v.quiet
}

// placeOf counts the brokers that may claim before this one: those with a lower node id that seem
// alive, except the last controller.
func placeOf(node int32, last view, brokers []Life) int {
	place := 0
	for _, other := range brokers {
		if other.Node < node && !other.Still && (!last.shown || last.controller.node != other.Node) {
			place++
		}
	}
	return place
}
