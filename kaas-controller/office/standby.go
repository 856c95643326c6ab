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
	rankSettling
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
		return rankSettling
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
	return b.said.online(volume) || known && len(b.said.Probes) > 0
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
			ids, best = nil, rank
		}
		ids = append(ids, id)
	}
	slices.Sort(ids)
	return ids
}

// updateStandbys decides which brokers are standbys. One that is not available keeps its reason.
func (o *Office) updateStandbys(now time.Time) {
	o.endSettling(now)
	ids := slices.DeleteFunc(slices.Sorted(maps.Keys(o.brokers)), func(id int32) bool { return !o.brokers[id].available() })
	suspects, needed := findSuspects(o.evidenceOf(ids, now)), o.needsStandbys()
	reportOnly := o.options.ReportOnly != nil && o.options.ReportOnly()
	for _, id := range ids {
		b := o.brokers[id]
		rank, count, erratic := b.rank(), b.backoff.count, b.erratic
		// A controller that could not write may have made itself a standby without storing that.
		known := b.backoff.reason != "" || suspects[id] == assignment.WriteErrors && now.Sub(o.began) < confirmTime
		switch b.confirm(suspects[id], known, now); {
		case reportOnly && !b.blocked():
			b.backoff = backoff{}
		case b.fault != "" || o.start(now): // a new controller awaits all evidence
			b.backoff.observe(b.fault, needed, now)
		}
		b.erratic = b.hasNewOutage(now) || b.said.failing() && !reportOnly
		if standby := b.standby(); standby != b.Standby {
			o.options.Logger.Info().Int32("broker", id).Str("from", string(b.Standby)).Str("to", string(standby)).
				Msg("a broker's standby reason changes")
			b.Standby, o.changed = standby, true
			if b.backoff.reason == "" {
				o.loop.brokersChanged(now, standby == "")
			}
		}
		o.changed = o.changed || rank != b.rank() || count != b.backoff.count || erratic != b.erratic
	}
}

// needsStandbys reports whether some broker has a fault now, and only standbys can replace it. A
// backoff would then keep recovered brokers behind the faulty one.
func (o *Office) needsStandbys() (needed bool) {
	for _, b := range o.brokers {
		if b.State == assignment.Alive && b.rank() <= rankOutsideRacks {
			return false
		}
		needed = needed || b.leads() && (b.fault != "" || b.blocked())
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
	own, reason := b.ownStandby(), b.backoff.reason
	if isFault(own) { // it counts through the backoff
		return reason
	}
	if reason == "" || reason == assignment.Unstable && own != "" && own != assignment.OutsideRacks ||
		reason == assignment.Unreachable && own == assignment.Drained {
		return own
	}
	return reason
}
