package api

// FindCoordinator, key 10, v0-v6 (KIP-699: several keys from v4).
//
// Returns the coordinator's address on the client's listener, as Metadata does. The error is
// COORDINATOR_NOT_AVAILABLE while the key's coordinator partition has neither a leader nor a broker
// about to take it over. A coordinator partition that is loading has a leader.
//
// Deviations:
//   - The first call creates no __consumer_offsets or __transaction_state topic.
//   - The key type of share coordinators, which only Kafka's brokers use, gets INVALID_REQUEST in v6
//     too. A share group's state is kept by its group coordinator.

import (
	"context"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// What FindCoordinator can be asked for.
const (
	coordinatorOfGroup       int8 = 0
	coordinatorOfTransaction int8 = 1
	coordinatorOfShareGroup  int8 = 2
)

// noError is what Kafka says where there is no error, before v4.
const noError = "NONE"

// findSeveral is the first version with more than one key.
const findSeveral = 4

// findShareGroups is the first version with coordinatorOfShareGroup.
const findShareGroups = 6

func (h *Handlers) findCoordinator(ctx context.Context, r *protocol.Request, request *kmsg.FindCoordinatorRequest) (kmsg.Response, error) {
	response := responseTo[*kmsg.FindCoordinatorResponse](request)
	if request.Version >= findSeveral {
		for _, key := range request.CoordinatorKeys {
			found := h.coordinatorOf(r.Conn, request.CoordinatorType, key)
			if request.CoordinatorType == coordinatorOfShareGroup && request.Version >= findShareGroups {
				found.ErrorMessage = new("kaas has no share coordinators. Ask for the group's coordinator.")
			}
			response.Coordinators = append(response.Coordinators, found)
		}
		return response, ctx.Err()
	}
	found := h.coordinatorOf(r.Conn, request.CoordinatorType, request.CoordinatorKey)
	if found.ErrorCode == 0 {
		found.ErrorMessage = kmsg.StringPtr(noError)
	}
	response.ErrorCode, response.ErrorMessage = found.ErrorCode, found.ErrorMessage
	response.NodeID, response.Host, response.Port = found.NodeID, found.Host, found.Port
	return response, ctx.Err()
}

func (h *Handlers) coordinatorOf(conn *protocol.Conn, of int8, key string) kmsg.FindCoordinatorResponseCoordinator {
	row := kmsg.NewFindCoordinatorResponseCoordinator()
	row.Key, row.NodeID, row.Port, row.ErrorMessage = key, -1, -1, new(string)
	if err := h.mayFind(conn, of, key); err != nil {
		row.ErrorCode, row.ErrorMessage = plainly(err)
		return row
	}
	found, reached := h.endpointOf(h.Cluster.Coordinator(key), conn.Listener())
	if !reached {
		row.ErrorCode, row.ErrorMessage = plainly(kerr.CoordinatorNotAvailable)
		return row
	}
	row.NodeID, row.Host, row.Port = found.NodeID, found.Host, found.Port
	return row
}

// mayFind returns the error for a client that may not know the coordinator.
func (h *Handlers) mayFind(conn *protocol.Conn, of int8, key string) error {
	switch of {
	case coordinatorOfGroup:
		return h.mayGroup(conn, auth.Describe, key)
	case coordinatorOfTransaction:
		return h.mayTransact(conn, auth.Describe, key)
	default:
		return kerr.InvalidRequest
	}
}
