package office

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// rank orders brokers by their fitness to lead. Only those of the lowest available rank lead.
type rank int

const (
	rankOrdinary rank = iota
	rankOutsideRacks
	rankUnstable
	rankNoAddress
	rankDrained // from here on, pinned partitions leave too
	rankSlow
	rankRecovered // from write errors, but still in quarantine
	rankFailing
)

func (b *broker) rank() rank {
	switch b.Standby {
	case "":
		return rankOrdinary
	case assignment.OutsideRacks:
		return rankOutsideRacks
	case assignment.Unstable:
		return rankUnstable
	case assignment.NoAddress:
		return rankNoAddress
	case assignment.Slow:
		return rankSlow
	case assignment.WriteErrors:
		if b.said.failing() {
			return rankFailing
		}
		return rankRecovered
	case assignment.Drained, assignment.Unreachable:
	}
	return rankDrained // also for the reasons of later releases
}

// available reports whether a broker can be given partitions now.
func (b *broker) available() bool {
	return b.State == assignment.Alive && b.inSession() && b.reported && !b.silent
}

// uses reports whether a broker can lead partitions on a volume. A mount of one broker may fail, or
// not be configured yet.
func (b *broker) uses(volume string) bool {
	return volume == assignment.DefaultVolume || slices.Contains(b.said.Volumes, volume)
}

// eligible returns the brokers that should lead the partitions of a volume, in order.
func (o *Office) eligible(volume string) (ids []int32) {
	best := rankFailing
	for id, b := range o.brokers {
		if !b.available() || !b.uses(volume) || b.rank() > best {
			continue
		}
		if b.rank() < best {
			ids, best = nil, b.rank()
		}
		ids = append(ids, id)
	}
	slices.Sort(ids)
	return ids
}

// updateStandbys decides which brokers are standbys. A broker that has not reported keeps the reason
// that the assignment has.
func (o *Office) updateStandbys(now time.Time) {
	for _, id := range slices.Sorted(maps.Keys(o.brokers)) {
		b := o.brokers[id]
		if !b.available() {
			b.slowSince = time.Time{}
			continue
		}
		o.checkWrites(b, now)
		o.checkLatency(b, now)
		o.changed = b.failures.observe(b.said.Standby, now) || o.changed
		if erratic := now.Sub(b.erraticAt) < failingBackoff; erratic != b.erratic {
			b.erratic, o.changed = erratic, true
		}
		standby := cmp.Or(b.quarantine.reason, b.said.Standby)
		if b.failures.unstable && (standby == "" || standby == assignment.OutsideRacks) {
			standby = assignment.Unstable
		}
		if standby == b.Standby {
			continue
		}
		o.options.Logger.Info().Int32("broker", id).Str("from", string(b.Standby)).Str("to", string(standby)).
			Msg("a broker's standby reason changes")
		b.Standby, o.changed = standby, true
		if !b.leftOut() {
			o.desk.brokersChanged(now, standby == "")
		}
	}
}
