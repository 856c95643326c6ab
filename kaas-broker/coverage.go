package broker

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/ownership"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/office"
	"github.com/kaas-rs/kaas/kaas-coordinator"
)

// coverage implements api.Coverage.
type coverage struct{ broker *Broker }

func (c coverage) Served() adminapi.Coverage {
	served := slices.DeleteFunc(c.broker.groups.ServedSlots(), func(slot int) bool {
		_, leads := c.broker.partitions.Own(office.Slot(int32(slot))) // it may know of a fencing first
		return !leads
	})
	return adminapi.Coverage{Served: served, Total: c.broker.stores.Slots.Count()}
}

func (c coverage) Missing(served adminapi.Coverage) (err error) {
	a, self := c.broker.cluster.Assignment(), c.broker.config.BrokerID
	for slot := range served.Total {
		owner := self // a single broker's assignment has no slots
		if slot < len(a.Slots) {
			owner = a.Slots[slot].Assigned
		}
		other, known := a.Broker(owner)
		switch {
		case slices.Contains(served.Served, slot):
		case owner != self && known && other.State != assignment.Fenced:
		case owner == self && c.offline(slot):
			return kerr.CoordinatorNotAvailable
		default:
			err = kerr.CoordinatorLoadInProgress
		}
	}
	return err
}

// offline reports whether the last takeover or replay of a coordinator partition has failed.
func (c coverage) offline(slot int) bool {
	return slices.ContainsFunc(c.broker.groups.Problems(), func(p coordinator.Problem) bool { return p.Slot == slot }) ||
		slices.ContainsFunc(c.broker.partitions.Health().Slots.Failed, func(f ownership.Failure) bool {
			return f.Key == office.Slot(int32(slot)) && !f.Replaced
		})
}
