package active

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// This file decides which brokers are suspects; see findSuspects. A high loss alone is not enough,
// because a slow file server affects all brokers, and moving partitions would not help. So a
// suspect needs both an intolerable loss, of at least the constant tolerated, and another broker
// that has lost clearly less on the same subject in the same span of time. A subject is a volume,
// or the pauses of the process. Links are judged in the same way, against the best link.
//
// Brokers report their losses of the last EvidenceWindow (5 min), at a resolution of EvidenceStep
// (10 s), and tolerated is 6 s. Doubt favors the accused broker: it is charged the least that it
// may have lost (worseThanAny), and the other broker the most (isBetterThan).

const (
	// betterFactor is the factor by which a broker or a link must lose less time to be the better
	// one.
	betterFactor = 4
	// standbyFactor multiplies the loss of a broker that is a standby for its faults already, so
	// that a loss near a threshold does not move partitions back and forth.
	standbyFactor = 2
	// A link is blamed only if its loss is more than waitFactor times what either of its brokers
	// has waited; see badLink.
	waitFactor = 2
	// minSpan is the shortest time over which brokers are compared.
	minSpan = 3 * EvidenceStep
	// pauses is the key in brokerEvidence.losses that is no volume. Its loss is the time for which the
	// broker's process did not run, which the broker measures as the lateness of a timer.
	pauses = ""
)

// brokerEvidence is the evidence of one available broker.
type brokerEvidence struct {
	id         int32
	controller bool
	standby    bool // it is a standby because of its faults
	idle       bool // it is a standby at its own request

	observed time.Duration // it has been measuring for at least this long
	// unproven is the part of EvidenceWindow before the broker's last recovery from failing writes.
	// It had no partitions then, so that part says nothing about its speed under load.
	unproven time.Duration

	losses map[string]loss         // by volume, and under the key pauses
	links  map[int32]time.Duration // the loss on the connection to each other broker
}

// loss is the time within EvidenceWindow that a broker has lost to waits and errors, on one volume
// or in pauses.
//
// time leaves out the longest outage once it is over, so that a single outage is forgiven. recent
// includes it. After one hang of 20 s and no other loss, time is 0, and recent has 20 s for each
// span that covers the hang. That broker is no suspect, but it does not pass for a fast one either.
type loss struct {
	time   time.Duration
	reason assignment.Standby // the kind of loss; empty if the broker only knows that its writes succeed
	fallen time.Duration      // how far the field time is below its peak of the last peakTime

	recent []time.Duration // element i is the loss of the last i+1 steps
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
// It compares the brokers' losses over spans of time that end now, from minSpan up to
// EvidenceWindow. A broker that is a suspect for one span is left out of all longer ones. For
// example, A was slow until two minutes ago, and B has been slow for one minute:
//
//	span    A's loss   B's loss
//	30 s     0 s        6 s       B is a suspect.
//	5 min   60 s       12 s       B is left out, or it would make a suspect of A.
//
// Last, it compares the links between the remaining brokers.
func findSuspects(all []brokerEvidence) map[int32]assignment.Standby {
	suspects := map[int32]assignment.Standby{}
	rest := slices.Clone(all) // the brokers that are no suspects so far
	// Only a broker with an intolerable loss can be a suspect, and usually there is none. Skipping
	// the spans then matters, because the function runs after every report.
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

// tolerable reports whether all losses of this broker are too small to make it a suspect.
func (w brokerEvidence) tolerable() bool {
	for _, l := range w.losses {
		if w.weigh(l.time) >= tolerated {
			return false
		}
	}
	return true
}

// worseThanAny returns why this broker is a suspect for the last span, or the empty reason. A loss
// counts if it is intolerable and at least one other broker is clearly better on the same subject.
// The highest such loss gives the reason.
func (w brokerEvidence) worseThanAny(all []brokerEvidence, span time.Duration) assignment.Standby {
	var worst loss
	for subject, own := range w.losses {
		// time covers the whole window without the forgiven outage, and within covers the span with
		// it. A suspect is charged the lower of the two.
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
	if !measured || w.id == suspect.id {
		return false
	}
	// Two brokers do not report at the same moment, so a fault that both have must not make one of
	// them look better. This broker is therefore charged for a span that is one step longer, and
	// for a loss that has just left its reports (fallen).
	lost := own.within(span+EvidenceStep) + own.fallen
	// If the suspect's writes fail, any broker that can write is a fair comparison, because that is
	// worse than any slowness. If the suspect is only slow, this broker must have proved its speed.
	if theirs.reason != assignment.WriteErrors {
		// A broker that had no load during a part of the span may be faster for that reason alone.
		loadedThroughout := !w.idle && span <= EvidenceWindow-w.unproven
		speedKnown := own.reason != ""
		if !loadedThroughout || !speedKnown {
			return false
		}
		// A lack of CPU looks like a slow volume on one broker, and like pauses on another.
		lost = max(lost, w.losses[pauses].within(span+EvidenceStep))
	}
	return w.hasObserved(suspect, span) && betterFactor*lost < suspect.weigh(theirs.time)
}

// hasObserved reports whether this broker was measuring during a suspect's loss in the span. If it
// was not, its own low loss proves nothing.
func (w brokerEvidence) hasObserved(suspect brokerEvidence, span time.Duration) bool {
	if suspect.standby {
		// The observed time is rounded up to a whole step. Otherwise the standby's oldest loss would
		// drop out and return with each step.
		return w.observed > span-EvidenceStep
	}
	// It must have observed the whole span, or about as long as the suspect itself. Brokers that
	// start together differ by a moment, for which confirmTime allows.
	return w.observed >= min(span, suspect.observed-confirmTime)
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

// sharedLinkLoss returns the loss of the best link, which counts as common to all links. With two
// brokers there is no second link to compare with, and it returns 0.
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

// lossToLeaving stands in for sharedLinkLoss while a third broker shuts down, and so is missing
// from all. It is the loss that both others still report on their links to that one.
func lossToLeaving(all []brokerEvidence) (lost time.Duration) {
	if len(all) == 2 {
		for id, first := range all[0].links {
			lost = max(lost, min(first, all[1].links[id]))
		}
	}
	return lost
}

// badLink reports whether the link between two brokers has lost significantly more than shared, the
// loss common to all links. A link is excused if the waits of one of its brokers explain the loss,
// because a frozen broker answers no probe.
func badLink(a, b brokerEvidence, shared time.Duration) bool {
	lost := max(a.links[b.id], b.links[a.id])
	significant := max(a.weigh(lost), b.weigh(lost)) >= max(tolerated, betterFactor*shared)
	return significant && lost > waitFactor*max(a.waited(), b.waited())
}

// waited returns the most time that this broker has lost to pauses or to one slow volume.
func (w brokerEvidence) waited() time.Duration {
	// Pauses in quick succession count as one outage, which loss.time would leave out.
	longest := w.losses[pauses].within(EvidenceWindow)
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
