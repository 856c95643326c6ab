package admin

import (
	"context"
	"encoding/json"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/api"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// The command line of v0.0.10 sends its operations inside other Kafka requests. This file refuses them
// with a message that it prints. Without it, that command would take the broker for Apache Kafka.

const upgradeTheCommand = "this kaas command is older than the brokers: upgrade it to their release"

func (s *Server) refuseOutdated(route *api.Route) {
	carriers := []kmsg.Key{kmsg.ElectLeaders, kmsg.AlterPartitionAssignments, kmsg.DescribeQuorum, kmsg.CreateTopics, kmsg.DescribeConfigs, kmsg.IncrementalAlterConfigs}
	if !slices.Contains(carriers, route.Key) {
		return
	}
	start := route.Start
	route.Start = func(ctx context.Context, r *protocol.Request) protocol.FinishFunc {
		refusal := refusalOfOutdated(r.Message)
		if described, is := refusal.(*kmsg.DescribeConfigsResponse); is && asksForProblems(r.Message) {
			s.adviseAmongProblems(ctx, r.Conn, &described.Resources[0])
		}
		if refusal == nil {
			return start(ctx, r)
		}
		return func(context.Context) (protocol.Reply, error) { return protocol.Reply{Message: refusal}, nil }
	}
}

const outdatedProblems = "kaas.problems.all"

func asksForProblems(request kmsg.Request) bool {
	r, is := request.(*kmsg.DescribeConfigsRequest)
	return is && len(r.Resources) == 1 && r.Resources[0].ResourceType == kmsg.ConfigResourceTypeBroker &&
		slices.Equal(r.Resources[0].ConfigNames, []string{outdatedProblems})
}

// adviseAmongProblems replaces the error, which kaas status would not print, with a problem. The real
// ones are listed too, or kaas repair-partition --all would say that nothing is damaged.
func (s *Server) adviseAmongProblems(ctx context.Context, conn *protocol.Conn, resource *kmsg.DescribeConfigsResponseResource) {
	c := &call{Server: s, conn: conn}
	all := []declare.Problem{{Kind: declare.OtherProblem, Message: upgradeTheCommand}}
	if c.mayCluster(auth.DescribeConfigs) {
		known, _ := c.listProblems(ctx, adminapi.None{})
		all = append(all, known...)
	}
	list, _ := json.Marshal(all) // strings and numbers always encode
	resource.ErrorCode, resource.ErrorMessage = 0, nil
	resource.Configs = []kmsg.DescribeConfigsResponseResourceConfig{{Name: outdatedProblems, Value: new(string(list))}}
}

// refusalOfOutdated returns nil for every other request.
func refusalOfOutdated(request kmsg.Request) kmsg.Response {
	var asked, answered *kmsg.Tags
	var refusal kmsg.Response
	switch r := request.(type) {
	case *kmsg.ElectLeadersRequest:
		response := &kmsg.ElectLeadersResponse{Version: r.Version}
		asked, answered, refusal = &r.UnknownTags, &response.UnknownTags, response
	case *kmsg.AlterPartitionAssignmentsRequest:
		response := &kmsg.AlterPartitionAssignmentsResponse{Version: r.Version}
		asked, answered, refusal = &r.UnknownTags, &response.UnknownTags, response
	case *kmsg.DescribeQuorumRequest:
		response := &kmsg.DescribeQuorumResponse{Version: r.Version}
		asked, answered, refusal = &r.UnknownTags, &response.UnknownTags, response
	case *kmsg.CreateTopicsRequest:
		response := &kmsg.CreateTopicsResponse{Version: r.Version}
		if len(r.Topics) == 1 && len(r.Topics[0].Configs) == 1 && r.Topics[0].Configs[0].Name == "kaas.restore.topic.id" {
			row := kmsg.NewCreateTopicsResponseTopic()
			row.Topic, row.ErrorCode, row.ErrorMessage = r.Topics[0].Topic, kerr.InvalidConfig.Code, new(upgradeTheCommand)
			response.Topics = append(response.Topics, row)
			return response
		}
		asked, answered, refusal = &r.UnknownTags, &response.UnknownTags, response
	case *kmsg.DescribeConfigsRequest:
		response := &kmsg.DescribeConfigsResponse{Version: r.Version}
		if len(r.Resources) == 1 && isOutdatedResource(r.Resources[0].ResourceType, r.Resources[0].ConfigNames) {
			// After an error that cannot be retried, kaas apply would remove the settings that mirrors have copied.
			response.Resources = []kmsg.DescribeConfigsResponseResource{{
				ResourceType: r.Resources[0].ResourceType, ResourceName: r.Resources[0].ResourceName,
				ErrorCode: kerr.NetworkException.Code, ErrorMessage: new(upgradeTheCommand),
			}}
			return response
		}
		asked, answered, refusal = &r.UnknownTags, &response.UnknownTags, response
	case *kmsg.IncrementalAlterConfigsRequest:
		if len(r.Resources) != 1 || !isOutdatedResource(r.Resources[0].ResourceType, nil) {
			return nil
		}
		return &kmsg.IncrementalAlterConfigsResponse{Version: r.Version, Resources: []kmsg.IncrementalAlterConfigsResponseResource{{
			ResourceType: r.Resources[0].ResourceType, ResourceName: r.Resources[0].ResourceName,
			ErrorCode: kerr.UnsupportedVersion.Code, ErrorMessage: new(upgradeTheCommand),
		}}}
	}
	if asked == nil || !adminapi.Has(asked) {
		return nil
	}
	adminapi.Put(answered, adminapi.Outdated{
		Outcome: adminapi.Outcome{ErrorCode: kerr.UnsupportedVersion.Code, ErrorMessage: upgradeTheCommand}, Drain: true,
	})
	return refusal
}

func isOutdatedResource(kind kmsg.ConfigResourceType, names []string) bool {
	const mirror = 100
	lists := []string{outdatedProblems, "kaas.deleted.topics", "kaas.partition.volumes"}
	return kind == mirror || (kind == kmsg.ConfigResourceTypeBroker && len(names) == 1 && slices.Contains(lists, names[0]))
}
