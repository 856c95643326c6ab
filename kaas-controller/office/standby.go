package office

import (
	"maps"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// confirmTime is how long findSuspects must name a broker. The others report a common fault meanwhile.
const confirmTime = 3 * time.Second

// rank orders brokers by their fitness to lead. Only those of the lowest available rank lead.
type rank int

const (
	rankOrdinary rank = iota
	rankOutsideRacks
	rankUnstable
	rankWaitingForDNS
	rankNoAddress
	rankDrained   // from here on, pinned partitions leave too
	rankRecovered // from a fault of its storage, but still in its backoff
	rankSlow
	rankFailing
	rankBlocked // it cannot write now
	rankBlockedOnVolume
)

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
	return rankDrained // also for the reasons of later releases
}

// available reports whether a broker can be given partitions now.
func (b *broker) available() bool {
	return b.State == assignment.Alive && b.inSession() && b.reported && !b.silent
}

// uses reports whether a broker has a volume. One that is offline is left to compareWrites, unless
// the broker is too old to probe its volumes.
func (b *broker) uses(volume string) bool {
	_, known := b.writes[volume]
	return b.said.online(volume) || (known && len(b.said.Probes) > 0)
}

// eligible returns the brokers that should lead the partitions of a volume, in order.
func (o *Office) eligible(volume string) (ids []int32) {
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
//
// The goal is to take partitions from a broker only if another one would serve them better. So a
// fault is found by comparing brokers, in two ways: compareWrites has compared their present
// writes, and findSuspects compares their recent history. A confirmed fault starts the broker's
// backoff, whose reason competes with the one that the broker reports itself. Being a standby only
// lowers a broker's rank, so it still leads if no better broker is available.
func (o *Office) updateStandbys(now time.Time) {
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

		// A controller that could not write may have made itself a standby without storing that.
		maybeUnstored := suspects[id] == assignment.WriteErrors && now.Sub(o.began) < confirmTime
		known := b.backoff.reason != "" || maybeUnstored
		b.confirm(suspects[id], known, now)
		switch {
		case reportOnly && !b.blocked():
			b.backoff = backoff{}
		case b.fault != "" || o.mayAssign(now): // a new controller awaits all evidence
			b.backoff.observe(b.fault, needed, now)
		}
		b.erratic = b.hasNewOutage(now) || (b.said.failing() && !reportOnly)

		if standby := b.standby(); standby != b.Standby {
			o.options.Logger.Info().Int32("broker", id).Str("from", string(b.Standby)).Str("to", string(standby)).
				Msg("a broker's standby reason changes")
			b.Standby = standby
			o.changed = true
			if b.backoff.reason == "" {
				o.loop.brokersChanged(now, standby == "")
			}
		}
		if b.rank() != oldRank || b.backoff.count != oldCount || b.erratic != wasErratic {
			o.changed = true
		}
	}
}

// needsStandbys reports whether some broker has a fault now, and only standbys can replace it. A
// backoff would then keep recovered brokers behind the faulty one.
func (o *Office) needsStandbys() (needed bool) {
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

// confirm sets the broker's fault from the result of findSuspects. A known suspect needs no confirmTime.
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
	case isFault(b.said.Standby): // older releases judge their network themselves
		b.fault = b.said.Standby
	default:
		b.fault = ""
	}
}

// standby returns the graver of the backoff's reason and the broker's own.
func (b *broker) standby() assignment.Standby {
	own := b.ownStandby()
	imposed := b.backoff.reason
	switch {
	case isFault(own): // it counts through the backoff
		return imposed
	case imposed == "":
		return own
	case imposed == assignment.Unstable && own != "" && own != assignment.OutsideRacks:
		return own
	case imposed == assignment.Unreachable && own == assignment.Drained:
		return own
	default:
		return imposed
	}
}
