package api

// DescribeCluster, key 60, v0-v2.
//
// Brokers are listed with their address on the client's listener. v2 (Kafka 4.0) includes fenced
// brokers on request. A request for controller endpoints is refused, as by a Kafka broker.
//
// Deviations: none.

import (
	"context"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-protocol"
)

// What kind of endpoints a client wants (KIP-919).
const (
	endpointBrokers     int8 = 1
	endpointControllers int8 = 2
)

func (h *Handlers) describeCluster(ctx context.Context, r *protocol.Request, request *kmsg.DescribeClusterRequest) (kmsg.Response, error) {
	response := responseTo[*kmsg.DescribeClusterResponse](request)
	response.ClusterAuthorizedOperations = notAsked
	if request.Version >= 1 && request.EndpointType != endpointBrokers {
		refused, message := kerr.MismatchedEndpointType, "the request was sent to a broker, not to a controller"
		if request.EndpointType != endpointControllers {
			refused, message = kerr.UnsupportedEndpointType, "unsupported endpoint type"
		}
		response.ErrorCode, response.ErrorMessage = refused.Code, &message
		return response, nil
	}
	h.awaitUnfenced(ctx)
	response.ClusterID = h.Broker.ClusterID
	living := h.viewFor(r.Conn.Listener(), true)
	response.ControllerID = living.controller()
	for _, endpoint := range living.endpoints {
		response.Brokers = append(response.Brokers, describedBroker(endpoint, false))
	}
	if request.IncludeFencedBrokers {
		for _, broker := range h.Cluster.Brokers() {
			if endpoint, has := broker.endpoint(r.Conn.Listener()); has && broker.Fenced {
				response.Brokers = append(response.Brokers, describedBroker(endpoint, true))
			}
		}
	}

	if request.IncludeClusterAuthorizedOperations {
		response.ClusterAuthorizedOperations = h.clusterOperationsFor(r.Conn)
	}
	return response, nil
}

func describedBroker(endpoint kmsg.MetadataResponseBroker, fenced bool) kmsg.DescribeClusterResponseBroker {
	row := kmsg.NewDescribeClusterResponseBroker()
	row.NodeID, row.Host, row.Port, row.Rack, row.IsFenced = endpoint.NodeID, endpoint.Host, endpoint.Port, endpoint.Rack, fenced
	return row
}
