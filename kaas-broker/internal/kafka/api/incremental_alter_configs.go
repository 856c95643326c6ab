package api

// IncrementalAlterConfigs, key 44, v0-v1 (KIP-339).
//
// The changes of one resource are atomic, and are durable and in effect when the response is sent.
// Deleting a key that is unset or unknown succeeds. Brokers take only dynamic settings (KIP-226),
// and refuse the others. Log levels (KIP-412) apply only to the process
// that receives the request. A group's settings (KIP-848) may be set before the group exists, and
// stay when it is deleted.
//
// Deviations:
//   - At most 10,000 groups have settings, with ids of at most 512 bytes (POLICY_VIOLATION).
//   - A few group keys, such as share.assignment.interval.ms, are stored and have no effect. The
//     reference of the settings marks them.
//   - A static broker key that came after Kafka 3.7 is accepted without effect, as in Kafka 3.7.
//   - An unknown operation gets INVALID_REQUEST for its resource (Kafka: UNKNOWN_SERVER_ERROR for
//     the whole request).
//   - An unknown key is refused for brokers, too (Kafka stores it).
//   - Any broker accepts changes for another broker.

import (
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/topicconfig"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

func (h *Handlers) incrementalAlterConfigs(ctx context.Context, r *protocol.Request, request *kmsg.IncrementalAlterConfigsRequest) (kmsg.Response, error) {
	all := make([]*alteration, 0, len(request.Resources))
	for _, wanted := range request.Resources {
		all = append(all, &alteration{resource: configResource{wanted.ResourceType, wanted.ResourceName}, changes: configChanges(wanted.Configs)})
	}
	h.alter(withPlanned(ctx, &request.UnknownTags, request.ValidateOnly), r.Conn, all, request.ValidateOnly)
	response := responseTo[*kmsg.IncrementalAlterConfigsResponse](request)
	for _, a := range all {
		row := kmsg.NewIncrementalAlterConfigsResponseResource()
		row.ResourceType, row.ResourceName = a.resource.kind, a.resource.name
		row.ErrorCode, row.ErrorMessage = h.refusalOf(ctx, "configuration of "+a.resource.name, a.err)
		response.Resources = append(response.Resources, row)
	}
	return response, ctx.Err()
}

func configChanges(configs []kmsg.IncrementalAlterConfigsRequestResourceConfig) []topicconfig.Change {
	changes := make([]topicconfig.Change, 0, len(configs))
	for _, config := range configs {
		changes = append(changes, topicconfig.Change{Name: config.Name, Operation: topicconfig.Operation(config.Op), Value: config.Value})
	}
	return changes
}
