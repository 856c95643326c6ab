package office

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

const (
	// betterFactor is the factor by which a broker or a link must lose less time to be the better
	// one.
	betterFactor = 4
	// standbyFactor multiplies the loss of a standby, so that a loss near a threshold does not move
	// partitions back and forth.
	standbyFactor = 2
	// waitFactor is how many times the waits of its ends a link must lose to be blamed itself.
	waitFactor = 2
	// minSpan is the shortest time over which brokers are compared.
	minSpan = 3 * EvidenceStep
)

// brokerEvidence is the evidence of one available broker.
type brokerEvidence struct {
	id         int32
	controller bool
	standby    bool // for its faults
	idle       bool // a standby at its own request

	incarnation int64         // a broker with a higher one has started later
	observed    time.Duration // it has been measuring for at least this long
	unproven    time.Duration // the part of EvidenceWindow before its last recovery from failing writes

	losses map[string]loss // by volume; "" is its timer
	links  map[int32]time.Duration
}

// loss is a part of EvidenceWindow.
type loss struct {
	time   time.Duration
	reason assignment.Standby // empty if the broker only knows that its writes succeed
	unsure bool               // the true loss may be far higher
	fallen time.Duration      // from its highest value within peakTime

	recent []time.Duration // as in Evidence.Recent; older releases report none
	age    time.Duration   // since the controller saw it begin, for those releases
}

// within returns the most that may have been lost in the last span.
func (l loss) within(span time.Duration) time.Duration {
	if len(l.recent) == 0 {
		return l.time
	}
	return l.recent[min(int(span/EvidenceStep), len(l.recent))-1]
}

// findSuspects returns the brokers that should be standbys for their history, with the reasons. It
// is pure. At least one broker is never a suspect.
//
// The most recent time is compared first. A suspect is left out of all longer spans,
// so its good past does not count against brokers that have recovered.
func findSuspects(all []brokerEvidence) map[int32]assignment.Standby {
	suspects := map[int32]assignment.Standby{}
	rest := slices.Clone(all) // the brokers that are no suspects so far
	// This shortcut matters, because the function runs after every report.
	lossy := slices.DeleteFunc(slices.Clone(all), brokerEvidence.tolerable)
	for span := minSpan; span <= EvidenceWindow && len(lossy) > 0; span += EvidenceStep {
		found := map[int32]assignment.Standby{}
		for _, w := range lossy {
			if reason := w.worseThanAny(rest, span); reason != "" {
				found[w.id] = reason
			}
		}
		if len(found) == len(rest) { // each has a fault of its own, so none is better
			return suspects
		}
		maps.Copy(suspects, found)
		isFound := func(w brokerEvidence) bool { return found[w.id] != "" }
		rest = slices.DeleteFunc(rest, isFound)
		lossy = slices.DeleteFunc(lossy, isFound)
	}
	shared := max(sharedLinkLoss(rest), lossToLeaving(all))
	for _, id := range endsOfBadLinks(rest, shared) {
		suspects[id] = assignment.Unreachable
	}
	return suspects
}

// weigh returns how much a loss counts against this broker.
func (w brokerEvidence) weigh(lost time.Duration) time.Duration {
	if w.standby {
		return standbyFactor * lost
	}
	return lost
}

func (w brokerEvidence) tolerable() bool {
	for _, l := range w.losses {
		if w.weigh(l.time) >= tolerated {
			return false
		}
	}
	return true
}

// worseThanAny returns the reason of the highest loss in the last span that another broker clearly
// does not have.
func (w brokerEvidence) worseThanAny(all []brokerEvidence, span time.Duration) assignment.Standby {
	var worst loss
	for subject, own := range w.losses {
		own.time = min(own.time, own.within(span))
		// The reason breaks ties, so that the order of the map does not decide.
		higher := cmp.Or(cmp.Compare(own.time, worst.time), cmp.Compare(own.reason, worst.reason)) > 0
		isBetter := func(other brokerEvidence) bool { return other.isBetterThan(w, subject, own, span) }
		if higher && w.weigh(own.time) >= tolerated && slices.ContainsFunc(all, isBetter) {
			worst = own
		}
	}
	return worst.reason
}

// isBetterThan reports whether this broker has measured a subject during the last span, and has
// lost clearly less on it than a suspect, whose loss is theirs.
func (w brokerEvidence) isBetterThan(suspect brokerEvidence, subject string, theirs loss, span time.Duration) bool {
	own, measured := w.losses[subject]
	if !measured || own.unsure || w.id == suspect.id {
		return false
	}
	lost := own.within(span+EvidenceStep) + own.fallen // the reports differ in age
	// Failing writes are worse than any slowness, even in a single outage, so they need no more
	// proof.
	if theirs.reason != assignment.WriteErrors {
		// A broker without load may be faster for that reason alone.
		if w.idle || own.reason == "" || span > EvidenceWindow-w.unproven {
			return false
		}
		// A lack of CPU looks like a slow volume on one broker, and like pauses on another.
		lost = max(lost, w.losses[""].within(span+EvidenceStep))
	}
	return w.hasObserved(suspect, theirs, span) && betterFactor*lost < suspect.weigh(theirs.time)
}

// hasObserved reports whether this broker was measuring during a suspect's loss in the span.
func (w brokerEvidence) hasObserved(suspect brokerEvidence, l loss, span time.Duration) bool {
	switch {
	case len(l.recent) == 0: // a standby's loss may be older than this controller
		return span >= l.age && (w.observed >= l.age || w.incarnation <= suspect.incarnation || suspect.standby)
	case suspect.standby: // rounded up, or its oldest loss would drop out and return with each step
		return w.observed > span-EvidenceStep
	default:
		return w.observed >= min(span, suspect.observed-confirmTime)
	}
}

// endsOfBadLinks chooses few brokers without which all links work. It repeatedly takes the broker
// with the most bad links. Of equal ones it prefers a standby, and then one that is not the
// controller.
func endsOfBadLinks(all []brokerEvidence, shared time.Duration) (ends []int32) {
	bad := func(w brokerEvidence) (count int) {
		for _, other := range all {
			if other.id != w.id && badLink(w, other, shared) {
				count++
			}
		}
		return count
	}
	for {
		all = slices.DeleteFunc(slices.Clone(all), func(w brokerEvidence) bool { return bad(w) == 0 })
		if len(all) == 0 {
			return ends
		}
		end := slices.MaxFunc(all, func(a, b brokerEvidence) int {
			return cmp.Or(
				cmp.Compare(bad(a), bad(b)),
				compareBool(a.standby || a.idle, b.standby || b.idle),
				compareBool(b.controller, a.controller),
				cmp.Compare(a.id, b.id),
			)
		})
		ends = append(ends, end.id)
		all = slices.DeleteFunc(all, func(w brokerEvidence) bool { return w.id == end.id })
	}
}

// sharedLinkLoss is what even the best link has lost. A single link has none to compare with.
func sharedLinkLoss(all []brokerEvidence) time.Duration {
	if len(all) <= 2 {
		return 0
	}
	least := EvidenceWindow
	for i, a := range all {
		for _, b := range all[:i] {
			least = min(least, max(a.links[b.id], b.links[a.id]))
		}
	}
	return least
}

// lossToLeaving stands in for sharedLinkLoss while a third broker shuts down. It is what both others
// have lost on their links to that one.
func lossToLeaving(all []brokerEvidence) (lost time.Duration) {
	if len(all) == 2 {
		for id, first := range all[0].links {
			lost = max(lost, min(first, all[1].links[id]))
		}
	}
	return lost
}

// badLink excuses a link if the waits of one of its ends explain the loss: a frozen broker answers no
// probe.
func badLink(a, b brokerEvidence, shared time.Duration) bool {
	lost := max(a.links[b.id], b.links[a.id])
	significant := max(a.weigh(lost), b.weigh(lost)) >= max(tolerated, betterFactor*shared)
	return significant && lost > waitFactor*max(a.waited(), b.waited())
}

func (w brokerEvidence) waited() time.Duration {
	longest := w.losses[""].within(EvidenceWindow) // frequent pauses count as a single outage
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
