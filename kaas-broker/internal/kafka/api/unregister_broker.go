package api

// UnregisterBroker, key 64, v0 (KIP-631).
//
// Removes a dead broker from the cluster. If it comes back, it joins like a new broker.
//
// Deviations:
//   - A live broker is refused with INVALID_REQUEST (Kafka removes it, and it registers again).

import (
	"context"
	"errors"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

func (h *Handlers) unregisterBroker(ctx context.Context, r *protocol.Request, request *kmsg.UnregisterBrokerRequest) (kmsg.Response, error) {
	response := responseTo[*kmsg.UnregisterBrokerResponse](request)
	response.ErrorCode, response.ErrorMessage = h.refusalOf(ctx, "broker", h.unregister(ctx, r.Conn, request.BrokerID))
	return response, nil
}

func (h *Handlers) unregister(ctx context.Context, conn *protocol.Conn, node int32) error {
	if !h.mayCluster(conn, auth.Alter) {
		return kerr.ClusterAuthorizationFailed
	}
	if !slices.ContainsFunc(h.Cluster.Brokers(), func(b Broker) bool { return b.NodeID == node }) {
		return refuse(kerr.BrokerIDNotRegistered, "there is no broker %d", node)
	}
	ctx, cancel := context.WithTimeout(ctx, alterTimeout)
	defer cancel()
	err := h.ActiveController.Remove(ctx, node)
	if errors.Is(err, active.ErrNeeded) {
		return refuse(kerr.InvalidRequest, "broker %d is running or still leads partitions: stop it first", node)
	}
	return err
}
