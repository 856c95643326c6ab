package active

// After a restart, a broker's name may still resolve to its old address. The broker then asks to be
// a standby, with the reason assignment.Settling, until DNS caches have expired. The controller
// waives that wait if no better broker is left, as after a restart of the whole cluster.
//
// The wait is recorded in three places:
//
//   - broker.said is the broker's last report. It says Settling until the broker's own wait ends,
//     with or without a waiver.
//   - broker.dnsWaitWaived is this controller's decision to ignore that reason. It is cleared for a
//     new process of the broker.
//   - The broker's row in the assignment is how the next controller learns of the waiver. The row
//     has no field for it, so a live broker without a standby reason counts as waived.

import (
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// coldStartTime is how far apart the brokers may join after a start of the whole cluster, and still
// share the partitions.
const coldStartTime = 10 * time.Second

// ownStandby is the standby reason that the broker reports, unless waiveDNSWaits has overruled it.
func (b *broker) ownStandby() assignment.Standby {
	if b.dnsWaitWaived && b.said.Standby == assignment.Settling {
		return ""
	}
	return b.said.Standby
}

func (b *broker) waitsForDNS() bool { return b.ownStandby() == assignment.Settling }

// isPastDNSWait reports whether a new controller that reads this row sets dnsWaitWaived.
func isPastDNSWait(row assignment.Broker) bool {
	return row.State == assignment.Alive && row.Standby == ""
}

// entry returns the broker's row for the assignment. A new process is shown as waiting for DNS
// caches until it has reported otherwise. Without that reason in the row, the next controller would
// take the wait as waived.
func (b *broker) entry() assignment.Broker {
	row := b.Broker
	mayBeWaiting := !b.dnsWaitWaived && (!b.reported || b.waitsForDNS())
	if isPastDNSWait(row) && mayBeWaiting {
		row.Standby = assignment.Settling
	}
	return row
}

// waiveDNSWaits ends the wait of all waiting brokers in one step, once they must lead because no
// better broker is alive. Otherwise the broker whose wait ends first would be the only one that is
// no standby, and would get every partition. The waiver also covers the brokers that join within
// the next coldStartTime.
func (o *Controller) waiveDNSWaits(now time.Time) {
	var waiting []*broker
	needed := true // no live broker is a better leader
	for _, b := range o.brokers {
		if b.available() && b.waitsForDNS() {
			waiting = append(waiting, b)
		} else if b.State == assignment.Alive && b.rank() < rankWaitingForDNS {
			needed = false
		}
	}
	if len(waiting) > 0 && needed && o.mayAssign(now) {
		o.loop.coldStartEnd = now.Add(coldStartTime)
	}
	for _, b := range waiting {
		// This never takes a waiver back, because a broker that has one is not among the waiting.
		b.dnsWaitWaived = now.Before(o.loop.coldStartEnd)
	}
}
