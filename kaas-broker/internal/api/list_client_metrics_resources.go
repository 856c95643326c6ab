package api

// ListClientMetricsResources, key 74, v0 (KIP-1000).
//
// Lists the subscriptions that IncrementalAlterConfigs has stored.
//
// Deviations:
//   - Subscriptions have no effect: clients are not asked for metrics (KIP-714).

import (
	"context"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

func (h *Handlers) listClientMetricsResources(ctx context.Context, r *protocol.Request, request *kmsg.ListConfigResourcesRequest) (kmsg.Response, error) {
	response := responseTo[*kmsg.ListConfigResourcesResponse](request)
	if !h.mayCluster(r.Conn, auth.DescribeConfigs) {
		response.ErrorCode = kerr.ClusterAuthorizationFailed.Code
		return response, ctx.Err()
	}
	for _, name := range slices.Sorted(maps.Keys(h.Policies.Current().Subscriptions)) {
		row := kmsg.NewListConfigResourcesResponseConfigResource()
		row.Name = name
		response.ConfigResources = append(response.ConfigResources, row)
	}
	return response, ctx.Err()
}
