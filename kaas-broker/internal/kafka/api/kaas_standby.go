package api

import (
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// Standbys makes this broker a standby, and knows which brokers are.
type Standbys interface {
	SetDrained(bool) error
	Assignment() *assignment.Assignment
}

// answerDrain serves the tagged field of `kaas brokers drain`, if an authorized request has one.
func (h *Handlers) answerDrain(request *kmsg.ElectLeadersRequest, response *kmsg.ElectLeadersResponse) (answered bool) {
	wanted, _, err := adminapi.Get[adminapi.DrainRequest](&request.UnknownTags)
	switch {
	case wanted.Drain == nil || h.Standbys == nil:
		return false
	case err != nil:
	case wanted.Broker != h.Broker.NodeID:
		err = refuse(kerr.InvalidRequest, "the address of broker %d leads to broker %d", wanted.Broker, h.Broker.NodeID)
	default:
		err = h.Standbys.SetDrained(*wanted.Drain)
	}
	answer := adminapi.DrainResponse{Drain: wanted.Drain}
	if err != nil {
		answer.ErrorCode, answer.ErrorMessage = kerr.InvalidRequest.Code, err.Error()
	}
	adminapi.Put(&response.UnknownTags, answer)
	return true
}

func brokerRoles(a *assignment.Assignment) (roles []adminapi.BrokerRole) {
	partitions := map[int32]int{}
	count := func(rows []assignment.Partition) {
		for _, row := range rows {
			partitions[row.Assigned]++
			if row.Leader != row.Assigned {
				partitions[row.Leader]++
			}
		}
	}
	count(a.Slots)
	for _, t := range a.Topics() {
		if t.HoldsName() {
			count(t.Partitions)
		}
	}
	for _, b := range a.Brokers {
		if b.State != assignment.Fenced {
			roles = append(roles, adminapi.BrokerRole{Broker: b.ID, Standby: string(b.Standby), Partitions: partitions[b.ID]})
		}
	}
	return roles
}
