package office

import (
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// coldStartTime is how far apart the brokers of a cold start may join, and still share the
// partitions.
const coldStartTime = 10 * time.Second

// ownStandby is the reason that the broker reports, unless endSettling has overruled it.
func (b *broker) ownStandby() assignment.Standby {
	if b.settled && b.said.Standby == assignment.Settling {
		return ""
	}
	return b.said.Standby
}

func (b *broker) settling() bool { return b.ownStandby() == assignment.Settling }

// hasSettled carries the result of endSettling over to the next controller.
func hasSettled(row assignment.Broker) bool {
	return row.State == assignment.Alive && row.Standby == ""
}

// entry is the broker as the assignment shows it. A new process counts as settling until it has
// reported otherwise, or the next controller would take it as settled.
func (b *broker) entry() assignment.Broker {
	row := b.Broker
	if hasSettled(row) && !b.settled && (!b.reported || b.settling()) {
		row.Standby = assignment.Settling
	}
	return row
}

// endSettling ends the wait of all settling brokers in one step, once they must lead. Otherwise the
// first of them to finish would get every partition.
func (o *Office) endSettling(now time.Time) {
	var settling []*broker
	needed := true
	for _, b := range o.brokers {
		if b.available() && b.settling() {
			settling = append(settling, b)
		} else if b.State == assignment.Alive && b.rank() < rankSettling {
			needed = false
		}
	}
	if len(settling) > 0 && needed && o.start(now) {
		o.loop.coldUntil = now.Add(coldStartTime)
	}
	for _, b := range settling {
		b.settled = now.Before(o.loop.coldUntil)
	}
}
