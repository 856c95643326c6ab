package api

// ListConfigResources, key 74, v0-v1 (KIP-1000; KIP-1142: resource types from v1).
//
// v0, which Kafka 3.7 calls ListClientMetricsResources, lists the client metrics subscriptions. v1
// also lists topics, brokers, their loggers, and the groups that have settings. An empty list of
// types means all. An unknown type fails the request with UNSUPPORTED_VERSION.
//
// Deviations:
//   - Subscriptions have no effect: clients are not asked for metrics (KIP-714).

import (
	"context"
	"maps"
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// listedResourceBytes is about what a row of the response takes beside its name.
const listedResourceBytes = 40

func (h *Handlers) listConfigResources(ctx context.Context, r *protocol.Request, request *kmsg.ListConfigResourcesRequest) (kmsg.Response, error) {
	response := responseTo[*kmsg.ListConfigResourcesResponse](request)
	if !h.mayCluster(r.Conn, auth.DescribeConfigs) {
		response.ErrorCode = kerr.ClusterAuthorizationFailed.Code
		return response, ctx.Err()
	}
	kinds, known := listedKinds(request)
	if !known {
		response.ErrorCode = kerr.UnsupportedVersion.Code
		return response, ctx.Err()
	}
	size := 0
	for _, kind := range kinds {
		names := h.configResourceNames(kind)
		response.ConfigResources = slices.Grow(response.ConfigResources, len(names))
		for _, name := range names {
			row := kmsg.NewListConfigResourcesResponseConfigResource()
			row.Name, row.Type = name, int8(kind)
			response.ConfigResources = append(response.ConfigResources, row)
			size += listedResourceBytes + len(name)
		}
	}
	return response, countAnswer(ctx, r, size)
}

// listedKinds returns each requested resource type once.
func listedKinds(request *kmsg.ListConfigResourcesRequest) (kinds []kmsg.ConfigResourceType, known bool) {
	if request.Version == 0 {
		return []kmsg.ConfigResourceType{kmsg.ConfigResourceTypeClientMetrics}, true
	}
	all := []kmsg.ConfigResourceType{
		kmsg.ConfigResourceTypeGroupConfig, kmsg.ConfigResourceTypeClientMetrics, kmsg.ConfigResourceTypeBrokerLogger,
		kmsg.ConfigResourceTypeBroker, kmsg.ConfigResourceTypeTopic,
	}
	if slices.ContainsFunc(request.ResourceTypes, func(kind int8) bool { return !slices.Contains(all, kmsg.ConfigResourceType(kind)) }) {
		return nil, false
	}
	return slices.DeleteFunc(all, func(kind kmsg.ConfigResourceType) bool {
		return len(request.ResourceTypes) > 0 && !slices.Contains(request.ResourceTypes, int8(kind))
	}), true
}

func (h *Handlers) configResourceNames(kind kmsg.ConfigResourceType) (names []string) {
	switch kind {
	case kmsg.ConfigResourceTypeGroupConfig:
		return slices.Sorted(maps.Keys(h.Policies.Current().Groups))
	case kmsg.ConfigResourceTypeClientMetrics:
		return slices.Sorted(maps.Keys(h.Policies.Current().Subscriptions))
	case kmsg.ConfigResourceTypeTopic:
		topics := h.Catalog.Snapshot()
		names = make([]string, 0, topics.Len())
		for _, topic := range topics.Topics() {
			names = append(names, topic.Name)
		}
	default: // brokers and their loggers
		for _, broker := range h.Cluster.Brokers() {
			names = append(names, strconv.Itoa(int(broker.NodeID)))
		}
	}
	return names
}
