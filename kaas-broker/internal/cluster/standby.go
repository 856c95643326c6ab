package cluster

import (
	"errors"
	"slices"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

var errSingleBroker = errors.New("a single broker has no other broker to take its partitions")

// standby returns the most severe reason for which this broker asks to lead nothing.
func (r *reporter) standby() assignment.Standby {
	o := r.membership.options
	switch racks := o.Config.Balance.LeaderRacks; {
	case r.drained.Load():
		return assignment.Drained
	case o.Outside.Pending():
		return assignment.NoAddress
	case r.settling.Load():
		return assignment.Settling
	case len(racks) > 0 && !slices.Contains(racks, o.Config.Rack):
		return assignment.OutsideRacks
	default:
		return ""
	}
}

// SetDrained implements Requests.
func (m *Member) SetDrained(drained bool) error {
	m.reporter.drained.Store(drained)
	m.reporter.notify()
	return nil
}

// SetDrained implements Requests.
func (*Single) SetDrained(drained bool) error {
	if drained {
		return errSingleBroker
	}
	return nil
}

func (m *membership) SlowBrokers() (ids []int32) {
	if o := m.active.current.Load(); o != nil {
		for _, b := range o.Brokers() {
			if b.Slow {
				ids = append(ids, b.ID)
			}
		}
	}
	return ids
}
