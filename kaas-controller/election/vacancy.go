package election

import (
	"time"

	storage "github.com/kaas-rs/kaas/kaas-storage"
)

// How long the controller must appear absent before a broker claims its role.
const (
	// heartbeatTimeout applies when its heartbeat has stopped. It is also the deadline of the file
	// calls that write a heartbeat or check the claim.
	heartbeatTimeout = 3 * time.Second
	// refusalTimeout applies when its address also refuses connections, or denies being the
	// controller.
	refusalTimeout = 1500 * time.Millisecond
	// turn is the extra wait for each broker that may claim before this one; see placeOf.
	turn = 500 * time.Millisecond
	// crashTurn replaces turn after a crash, when neither timeout applies. It can be shorter than
	// turn, because the reset of the sessions reaches all brokers at the same moment.
	crashTurn = 100 * time.Millisecond
)

const (
	// maxGap caps the time that counts between two listings. A listing that hung is no evidence
	// against the controller.
	maxGap = time.Second
	// claimReads is the most time from the last listing of a candidate, which is a broker that
	// claims, until other brokers can see its claim. Its unit, like that of crashReads and
	// slowReads, is the time that one listing takes.
	claimReads = 3
	// crashReads is claimReads from the moment of a crash. The candidate first finishes its listing,
	// and makes another.
	crashReads = claimReads + 2
	// slowReads is the time, in listings, that a new claim gets for its first heartbeat. A
	// candidate makes about that many file calls in between.
	slowReads = 6
	// maxOvertaken caps vacancy.overtaken, so that the doubled time of a new claim stops at 48 s.
	// That is more than claimTimeout, after which its candidate gives up anyway.
	maxOvertaken = 4
)

// probe is what the network has shown of the controller.
type probe struct {
	refused bool      // its address refuses connections, or denies being the controller
	crashed time.Time // when a reset and then a refusal showed its crash; otherwise zero
}

// vacancy decides when this broker may claim the role of the controller. Its inputs are the
// listings of the directory (note), and what the network has shown of the controller (probe). The
// zero value has seen nothing.
//
// The goal is that exactly one broker claims, soon after the controller has failed. Brokers cannot
// agree on that one without a controller, so they take turns in the order of their node ids. A turn
// is meant to be long enough for the next broker to see the claim, and wait for its first
// heartbeat.
//
// Two rules keep a slow volume from causing elections:
//
//   - Unless the controller has crashed, time counts against it only between two listings that show
//     the same heartbeat and the same highest claim, and then for maxGap at most.
//   - The turns, and the time that a new claim gets, grow with the duration of a listing.
//
// A wrong decision costs a failover but no data, because the higher claim fences the lower one.
type vacancy struct {
	seen      bool          // there has been a listing
	last      view          // the latest one
	quiet     time.Duration // how long the controller's heartbeat and the claims have been unchanged
	confirmed bool          // the last listing has shown no change from the one before it
	// accounted is the highest claim from which no first heartbeat is expected any more. A higher
	// one belongs to a candidate that may be about to become the controller.
	accounted storage.Epoch
	// overtaken counts the claims in a row that were replaced before their first heartbeat. Each
	// doubles the time that the next one is given: a claim syncs twice, and where that takes longer
	// than heartbeatTimeout, two brokers would replace each other's claims forever.
	overtaken int
	// aliveAfter is the latest time after which the controller is known to have been alive: the
	// start of the listing before the one that showed its last renewal.
	aliveAfter time.Time
	claimedAt  time.Time // when the highest claim was first seen
}

// note records a listing. It reports whether a controller has renewed its heartbeat since the
// previous one.
func (v *vacancy) note(now view) (alive bool) {
	before := v.last
	switch {
	case !v.seen:
		// In the first listing, a claim without any controller heartbeat counts as that of a former
		// controller. A claim above the heartbeat's epoch counts as that of a candidate.
		v.accounted = now.claimed
		if now.hasController {
			v.accounted = now.controller.epoch
		}
	case now.hasController && (!before.hasController || now.controller != before.controller):
		// A controller heartbeat has appeared, or has been renewed.
		alive = true
		v.aliveAfter = before.began
		v.accounted = max(v.accounted, now.controller.epoch)
		v.overtaken = 0
	case now.claimed > before.claimed && before.claimed > v.accounted:
		// A new claim has replaced one that had not written its first heartbeat.
		v.overtaken = min(v.overtaken+1, maxOvertaken)
	}

	if !v.seen || now.claimed != before.claimed {
		v.claimedAt = now.began
	}
	// A claim that goes through fences the controller, whose heartbeat then stops. If that still
	// beats heartbeatTimeout after the claim, the candidate has given up, and is not waited for.
	if alive && now.began.Sub(v.claimedAt) >= heartbeatTimeout {
		v.accounted = max(v.accounted, now.claimed)
	}

	v.confirmed = v.seen && !alive && now.hasController == before.hasController && now.claimed == before.claimed
	if v.confirmed {
		v.quiet += min(now.began.Sub(before.began), maxGap)
	} else {
		v.quiet = 0
	}
	v.seen = true
	v.last = now
	return alive
}

// remaining is the time left of the election timeout. At 0 or less the broker may claim, provided
// that confirmed is set. The timeout is a base that depends on why the controller seems absent,
// plus one turn for each broker that may claim first. For example, broker 1 of three was the
// controller, and listings are fast. The others then wait this long:
//
//	What they see                      Counted from      Broker 2   Broker 3
//	its heartbeat has stopped          the last change   3 s        3.5 s
//	the same, and its port refuses     the last change   1.5 s      2 s
//	it has crashed (crashEvidence)     the crash         0          0.1 s
//	its heartbeat is gone              the last change   0.5 s      1 s
//	a claim above its heartbeat        the last change              3.5 s
//
// A change is a listing that resets quiet. In the fourth row, the listing names no last controller,
// so broker 1 has the first turn as long as it seems alive. In the last row, broker 2 has
// claimed, and broker 3 follows only if no first heartbeat appears in that time.
//
// self is this broker's heartbeat. With lastInLine, it lets all others go first if no controller
// has a heartbeat.
func (v *vacancy) remaining(self heartbeat, probed probe, lastInLine bool, brokers []BrokerHeartbeat) time.Duration {
	last := v.last
	timeout := heartbeatTimeout
	place := placeOf(self.node, last, brokers)
	switch {
	case last.claimed > v.accounted:
		// A candidate has claimed, and needs time for its first heartbeat.
		timeout = max(heartbeatTimeout<<v.overtaken, slowReads*last.took)
	case !last.hasController:
		// The controller has resigned or stopped, or there has never been one.
		timeout = 0
		if lastInLine {
			// This broker waits for the turns of all brokers, and for one more, because they do not
			// list the directory at the same moment.
			place += len(brokers) + 1
		}
	case probed.crashed.After(v.aliveAfter):
		// The controller has crashed, and is not known to have been alive since. The turns count from
		// the crash, because each broker has seen the last heartbeat at another time. They count up to
		// the start of the last listing, so a listing from before the crash never allows a claim.
		turns := time.Duration(place) * max(crashTurn, crashReads*last.took)
		return turns - last.began.Sub(probed.crashed)
	case last.controller.node != self.node:
		// The controller is another broker, which may only be slow.
		if probed.refused {
			timeout = refusalTimeout
		}
	case last.controller.incarnation == self.incarnation, len(last.brokers) == 1:
		// The last controller was this process, which failed to renew its heartbeat, or an earlier
		// process of the only broker.
		timeout = 0
		place = 0
	default:
		// The last controller was an earlier process of this broker. That is never probed, but this
		// process has replaced it, which counts like a refusal.
		timeout = refusalTimeout
	}
	turns := time.Duration(place) * max(turn, claimReads*last.took)
	return timeout + turns - v.quiet
}

// placeOf counts the brokers that may claim before this one: those with a lower node id that seem
// alive, except the last controller.
func placeOf(node int32, last view, brokers []BrokerHeartbeat) int {
	place := 0
	for _, other := range brokers {
		wasController := last.hasController && last.controller.node == other.Node
		if other.Node < node && !other.Still && !wasController {
			place++
		}
	}
	return place
}
