package active

import (
	"maps"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// This file decides which brokers may lead. updateStandbys gives each broker a standby reason, or
// none. That reason determines its rank, and eligible picks the brokers of the best rank.
//
// The goal is to take partitions from a broker only if another one would serve them better. So a
// broker's trouble counts only in comparison with others, and becomes a reason in stages:
//
//  1. findSuspects names the broker, for its recent history.
//  2. After confirmTime, the suspicion becomes broker.fault. A broker that compareWrites has
//     blocked on the default volume has a fault at once.
//  3. The fault becomes the reason of the broker's backoff, which can outlast it. Repeated failures
//     of the broker start a backoff too.
//  4. broker.Standby is the graver of that reason and one that the broker gives itself, such as a
//     drain, in its last report (broker.said).
//
// For example, a broker with slow storage keeps rankOrdinary until the suspicion is confirmed. It
// then has rankSlow while the fault lasts, and rankRecovered for the rest of its backoff. Even as a
// standby it leads if no better broker is available.

// confirmTime is how long findSuspects must name a broker before that counts as a fault. A suspect
// is only worse than other brokers. If all have the same trouble, the others report it within this
// time, and the suspicion ends.
const confirmTime = 3 * time.Second

// rank orders brokers by their fitness to lead, the fittest first. Of the available brokers, only
// those with the lowest rank lead.
type rank int

const (
	rankOrdinary        rank = iota // it is no standby
	rankOutsideRacks                // it is outside the preferred racks
	rankUnstable                    // it has failed repeatedly
	rankWaitingForDNS               // it has restarted, and DNS caches may have its old address
	rankNoAddress                   // an external listener lacks its address or certificate
	rankDrained                     // it is drained, or unreachable for other brokers
	rankRecovered                   // a fault of its storage has ended, but its backoff has not
	rankSlow                        // its storage has a fault now, but it reports no failing writes
	rankFailing                     // its storage has a fault now, and it reports failing writes
	rankBlocked                     // it cannot write to the default volume, and another broker can
	rankBlockedOnVolume             // the same for the volume in question; only eligible uses it
)

// keepsPins reports whether a broker keeps the partitions that are pinned to it, even as a standby.
// An administrator's choice outweighs the reasons that are milder than rankDrained.
func (r rank) keepsPins() bool { return r < rankDrained }

// failsWrites reports whether a broker's writes fail or hang now.
func (r rank) failsWrites() bool { return r >= rankFailing }

// isLongAbsence reports whether a broker is a standby because it is unstable, or because its
// storage has or had a fault. Such a broker is not expected to lead again soon.
func (r rank) isLongAbsence() bool { return r >= rankRecovered || r == rankUnstable }

func (b *broker) rank() rank {
	if b.blocked() {
		return rankBlocked
	}
	switch b.Standby {
	case "":
		return rankOrdinary
	case assignment.OutsideRacks:
		return rankOutsideRacks
	case assignment.Unstable:
		return rankUnstable
	case assignment.Settling:
		return rankWaitingForDNS
	case assignment.NoAddress:
		return rankNoAddress
	case assignment.Slow, assignment.WriteErrors:
		switch {
		case b.fault == "":
			return rankRecovered
		case b.said.failing():
			return rankFailing
		default:
			return rankSlow
		}
	case assignment.Drained, assignment.Unreachable:
	}
	return rankDrained // also for a reason that only a later release knows
}

// available reports whether a broker can be given partitions now: it is alive, and has sent a
// report on a session that has neither ended nor timed out.
func (b *broker) available() bool {
	return b.State == assignment.Alive && b.inSession() && b.reported && !b.silent
}

// uses reports whether a broker has a volume. A volume that has gone offline still counts, because
// compareWrites decides whether that is this broker's fault. Without Report.Probes, only online
// volumes count.
func (b *broker) uses(volume string) bool {
	_, known := b.writes[volume]
	return b.said.online(volume) || (known && len(b.said.Probes) > 0)
}

// eligible returns the brokers that should lead the partitions of a volume, in order.
func (o *Controller) eligible(volume string) (ids []int32) {
	best := rankBlockedOnVolume
	for id, b := range o.brokers {
		rank := b.rank()
		if b.writes[volume].blocked {
			rank = rankBlockedOnVolume
		}
		if !b.available() || !b.uses(volume) || rank > best {
			continue
		}
		if rank < best {
			ids = nil
			best = rank
		}
		ids = append(ids, id)
	}
	slices.Sort(ids)
	return ids
}

// updateStandbys decides which brokers are standbys. One that is not available keeps its reason.
func (o *Controller) updateStandbys(now time.Time) {
	o.waiveDNSWaits(now)
	ids := slices.Sorted(maps.Keys(o.brokers))
	ids = slices.DeleteFunc(ids, func(id int32) bool { return !o.brokers[id].available() })
	suspects := findSuspects(o.evidenceOf(ids, now))
	needed := o.needsStandbys()
	reportOnly := o.options.ReportOnly != nil && o.options.ReportOnly()
	for _, id := range ids {
		b := o.brokers[id]
		oldRank := b.rank()
		oldCount := b.backoff.count
		wasErratic := b.erratic

		// A suspect that already has a backoff needs no confirmTime. Early in a term, the same
		// applies to every suspect with write errors. Such a broker may be the former controller,
		// which gave itself a backoff but could not write that to the stored assignment.
		maybeUnstored := suspects[id] == assignment.WriteErrors && now.Sub(o.began) < confirmTime
		known := b.backoff.reason != "" || maybeUnstored
		b.confirm(suspects[id], known, now)
		switch {
		case reportOnly && !b.blocked():
			// With Options.ReportOnly, only a blocked broker gets a backoff.
			b.backoff = backoff{}
		case b.fault != "" || o.mayAssign(now):
			// Faults are found by comparison. Until the other brokers have reported to a new
			// controller (mayAssign), the absence of a fault proves nothing, and must not end a
			// backoff.
			b.backoff.observe(b.fault, needed, now)
		}
		// Write errors alone are no fault, because all brokers may have them. They only make the
		// broker erratic: it keeps its partitions, but balancing leaves it out.
		b.erratic = b.hasNewOutage(now) || (b.said.failing() && !reportOnly)

		if standby := b.standby(); standby != b.Standby {
			o.options.Logger.Info().Int32("broker", id).Str("from", string(b.Standby)).Str("to", string(standby)).
				Msg("a broker's standby reason changes")
			b.Standby = standby
			o.changed = true
			// The change postpones balancing, except that a broker which keeps failing must not
			// postpone that of the others. A broker that stops being a standby counts as one that
			// has joined.
			if b.backoff.reason == "" {
				o.loop.brokersChanged(now, standby == "")
			}
		}
		if b.rank() != oldRank || b.backoff.count != oldCount || b.erratic != wasErratic {
			o.changed = true
		}
	}
}

// needsStandbys reports whether a broker that is not fenced has a fault now, and only standbys can
// replace it. The backoffs of recovered brokers then end at once, because they are the best brokers
// that are left. A broker that is a standby only because of its rack is healthy, and counts as a
// replacement.
func (o *Controller) needsStandbys() (needed bool) {
	for _, b := range o.brokers {
		if b.State == assignment.Alive && b.rank() <= rankOutsideRacks {
			return false
		}
		if b.leads() && (b.fault != "" || b.blocked()) {
			needed = true
		}
	}
	return needed
}

// confirm sets b.fault. reason is the result of findSuspects, and becomes the fault once it has
// lasted for confirmTime, or at once if the broker is a known suspect. A blocked broker always has
// a fault.
func (b *broker) confirm(reason assignment.Standby, known bool, now time.Time) {
	if reason == "" {
		b.worseSince = time.Time{}
	} else if b.worseSince.IsZero() {
		b.worseSince = now
	}
	switch {
	case b.blocked() && b.writes[assignment.DefaultVolume].errors:
		b.fault = assignment.WriteErrors
	case b.blocked():
		b.fault = assignment.Slow
	case reason != "" && (known || now.Sub(b.worseSince) >= confirmTime):
		b.fault = reason
	default:
		b.fault = ""
	}
}

// standby returns the graver of the backoff's reason and the broker's own, in the order of rank.
func (b *broker) standby() assignment.Standby {
	own := b.ownStandby()
	imposed := b.backoff.reason
	switch {
	case imposed == "":
		return own
	case imposed == assignment.Unstable && own != "" && own != assignment.OutsideRacks:
		return own
	case imposed == assignment.Unreachable && own == assignment.Drained: // these have the same rank
		return own
	default:
		return imposed
	}
}
