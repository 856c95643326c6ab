package broker

import (
	"slices"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// coverage implements api.Coverage.
type coverage struct{ broker *Broker }

func (c coverage) Served() adminapi.Coverage {
	served := slices.DeleteFunc(c.broker.groups.ServedSlots(), func(slot int) bool {
		_, leads := c.broker.partitions.Own(active.Slot(int32(slot))) // it may know of a fencing first
		return !leads
	})
	return adminapi.Coverage{Served: served, Total: c.broker.stores.Slots.Count()}
}

func (c coverage) Complete(served adminapi.Coverage) bool {
	a := c.broker.cluster.Assignment()
	for slot := range served.Total {
		if slices.Contains(served.Served, slot) {
			continue
		}
		if slot >= len(a.Slots) { // a single broker's assignment has no slots
			return false
		}
		owner, known := a.Broker(a.Slots[slot].Assigned)
		if !known || owner.ID == c.broker.config.BrokerID || owner.State == assignment.Fenced {
			return false
		}
	}
	return true
}
