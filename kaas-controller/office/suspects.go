package office

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// clearly is the factor by which a broker must lose less time to be the better one.
const clearly = 4

// brokerEvidence is the evidence of one available broker.
type brokerEvidence struct {
	id         int32
	controller bool
	standby    bool // for its faults
	idle       bool // a standby at its own request

	losses map[string]loss          // by volume; "" is its timer
	peaks  map[string]time.Duration // the highest recent values of losses
	links  map[int32]time.Duration
}

// loss is a part of EvidenceWindow.
type loss struct {
	time   time.Duration
	reason assignment.Standby // empty if the broker only knows that its writes succeed
	unsure bool               // the true loss may be far higher
}

// findSuspects returns the brokers that should be standbys, with the reasons. It is the only place
// that compares brokers, and is pure. At least one broker is never a suspect.
func findSuspects(all []brokerEvidence) map[int32]assignment.Standby {
	suspects := map[int32]assignment.Standby{}
	var rest []brokerEvidence
	for _, w := range all {
		if reason := w.worseThanAny(all); reason != "" {
			suspects[w.id] = reason
		} else {
			rest = append(rest, w)
		}
	}
	if len(rest) == 0 { // each has a fault of its own, so none is better
		return nil
	}
	for _, id := range endsOfBadLinks(rest) {
		suspects[id] = assignment.Unreachable
	}
	return suspects
}

// weigh doubles the loss of a standby, so that a loss near a threshold does not move partitions back and
// forth.
func (w brokerEvidence) weigh(lost time.Duration) time.Duration {
	if w.standby {
		return 2 * lost
	}
	return lost
}

// worseThanAny returns the reason of the highest loss that another broker clearly does not have.
func (w brokerEvidence) worseThanAny(all []brokerEvidence) assignment.Standby {
	var worst loss
	for _, subject := range slices.Sorted(maps.Keys(w.losses)) {
		own := w.losses[subject]
		better := func(other brokerEvidence) bool {
			peak, measured := other.peaks[subject]
			if own.reason != assignment.WriteErrors { // a broker without load may be faster for that reason alone
				measured = measured && !other.idle && other.losses[subject].reason != ""
			}
			return measured && !other.losses[subject].unsure && other.id != w.id && clearly*peak < w.weigh(own.time)
		}
		if own.time > worst.time && w.weigh(own.time) >= tolerated && slices.ContainsFunc(all, better) {
			worst = own
		}
	}
	return worst.reason
}

// endsOfBadLinks chooses few brokers without which all links work.
func endsOfBadLinks(all []brokerEvidence) (ends []int32) {
	bad := func(w brokerEvidence) (count int) {
		for _, other := range all {
			if other.id != w.id && badLink(w, other) {
				count++
			}
		}
		return count
	}
	if len(all) > 2 && !slices.ContainsFunc(all, func(w brokerEvidence) bool { return bad(w) < len(all)-1 }) {
		return nil // the network fails for all
	}
	for {
		all = slices.DeleteFunc(slices.Clone(all), func(w brokerEvidence) bool { return bad(w) == 0 })
		if len(all) == 0 {
			return ends
		}
		end := slices.MaxFunc(all, func(a, b brokerEvidence) int {
			return cmp.Or(cmp.Compare(bad(a), bad(b)), compareBool(a.standby || a.idle, b.standby || b.idle),
				compareBool(b.controller, a.controller), cmp.Compare(a.id, b.id))
		})
		ends, all = append(ends, end.id), slices.DeleteFunc(all, func(w brokerEvidence) bool { return w.id == end.id })
	}
}

// badLink excuses a link if the waits of one of its ends explain the loss: a frozen broker answers no
// probe.
func badLink(a, b brokerEvidence) bool {
	lost := max(a.links[b.id], b.links[a.id])
	return max(a.weigh(lost), b.weigh(lost)) >= tolerated && lost > 2*max(a.waited(), b.waited())
}

func (w brokerEvidence) waited() (longest time.Duration) {
	for _, l := range w.losses {
		if l.reason != assignment.WriteErrors {
			longest = max(longest, l.time)
		}
	}
	return longest
}

func compareBool(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return 1
	default:
		return -1
	}
}
