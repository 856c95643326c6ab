package api

// StreamsGroupHeartbeat, key 88, v0-v1 (KIP-1071).
//
// If the protocol is disabled, the response is UNSUPPORTED_VERSION.
// A join needs Describe on all topics of
// its topology. Missing internal topics are created in the background if the member has Create on
// the cluster or on all of them, and a failure is appended to the status MISSING_INTERNAL_TOPICS.
// As in Kafka without a plugin, members are never asked for a description of their topology.
//
// Deviations:
//   - An empty group accepts another topology (Kafka: INVALID_REQUEST until it is deleted).
//   - The sticky assignor may place tasks differently.
//   - Interactive queries get one row for each endpoint (Kafka: for each member).
//   - Those rows list a task that no member holds under its target (Kafka: omitted).
//   - A topology is limited to 4 MiB and 100,000 tasks (STREAMS_INVALID_TOPOLOGY).
//   - Every malformed topology gets that error too (Kafka: UNKNOWN_SERVER_ERROR for some).
//   - A fixed partition count binds only its own copartition group (Kafka: all without a source).
//   - A member that reports other tasks than its assignment is sent the assignment again.
//   - A static member may repeat its join (Kafka: UNRELEASED_INSTANCE_ID).
//   - Ids and memory have the limits of ConsumerGroupHeartbeat.

import (
	"context"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-coordinator/streams"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// heartbeatWithTagStatus is the first version whose clients know MISSING_CLIENT_TAGS.
const heartbeatWithTagStatus = 1

const catalogRefreshTimeout = 2 * time.Second

func (h *Handlers) streamsGroupHeartbeat(
	ctx context.Context, r *protocol.Request, request *kmsg.StreamsGroupHeartbeatRequest,
) (kmsg.Response, error) {
	response := responseTo[*kmsg.StreamsGroupHeartbeatResponse](request)
	response.Status = []kmsg.StreamsGroupHeartbeatResponseStatus{}
	result, err := h.coordinateStreams(ctx, r, request)
	if err != nil {
		response.ErrorCode, response.ErrorMessage = codeOf(err), groupMessage(err)
		return response, ctx.Err()
	}
	response.MemberID, response.MemberEpoch = result.MemberID, result.Epoch
	if result.Epoch < 0 {
		return response, nil
	}
	response.HeartbeatIntervalMillis = int32(result.Interval.Milliseconds())
	response.TaskOffsetIntervalMillis = int32(result.TaskOffsetInterval.Milliseconds())
	response.AcceptableRecoveryLag = result.AcceptableRecoveryLag
	for _, s := range result.Statuses {
		if s.Code == streams.MissingInternalTopics {
			if failure := h.createInternalTopics(ctx, r.Conn, request.Group, result.MissingTopics, 2*result.Interval); failure != "" {
				s.Detail += "; " + failure
			}
		}
		if s.Code != streams.MissingClientTags || request.Version >= heartbeatWithTagStatus {
			response.Status = append(response.Status, kmsg.StreamsGroupHeartbeatResponseStatus{StatusCode: int8(s.Code), StatusDetail: s.Detail})
		}
	}
	if result.Assignment != nil {
		a := assignmentRow(*result.Assignment)
		response.ActiveTasks, response.StandbyTasks, response.WarmupTasks = a.ActiveTasks, a.StandbyTasks, a.WarmupTasks
	}
	if err := countAnswer(ctx, r, sizeOfEndpoints(result.Endpoints)); err != nil {
		return nil, err
	}
	response.EndpointInformationEpoch, response.PartitionsByUserEndpoint = result.EndpointEpoch, convert(result.Endpoints, endpointRow)
	return response, nil
}

// coordinateStreams authorizes a heartbeat, and passes it to the coordinator.
func (h *Handlers) coordinateStreams(
	ctx context.Context, r *protocol.Request, request *kmsg.StreamsGroupHeartbeatRequest,
) (result streams.HeartbeatResult, err error) {
	if err := h.mayGroup(r.Conn, auth.Read, request.Group); err != nil {
		return result, err
	}
	if !h.streamsEnabled {
		h.StreamsApps.Refuse(request.Group)
		return result, kerr.UnsupportedVersion
	}
	heartbeat := streamsHeartbeatOf(r, request)
	if t := heartbeat.Topology; t != nil {
		if err := coordinator.CheckStreamsTopicNames(t); err != nil {
			return result, err
		}
		if !h.mayDescribeTopology(r.Conn, t) {
			return result, kerr.TopicAuthorizationFailed
		}
	}
	known := h.Catalog.Snapshot()
	result, err = h.Groups.StreamsHeartbeat(ctx, request.Group, heartbeat)
	if err == nil && heartbeat.Topology != nil && h.RefreshCatalog != nil && slices.ContainsFunc(result.Statuses, endsApplication) {
		// A group without members has no stored topics by which it could tell a stale catalog.
		if err := h.refreshCatalog(ctx); err != nil || h.Catalog.Snapshot() == known {
			return result, err
		}
		return h.Groups.StreamsHeartbeat(ctx, request.Group, heartbeat)
	}
	return result, err
}

func endsApplication(s streams.Status) bool {
	return s.Code == streams.MissingSourceTopics || s.Code == streams.IncorrectlyPartitionedTopics
}

// refreshCatalog fails with an error that members retry.
func (h *Handlers) refreshCatalog(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, catalogRefreshTimeout)
	defer cancel()
	if h.RefreshCatalog(ctx) != nil {
		return kerr.CoordinatorLoadInProgress
	}
	return nil
}

func (h *Handlers) mayDescribeTopology(conn *protocol.Conn, t *streams.Topology) bool {
	_, open := h.Authorizer.(allowAll)
	return open || !slices.ContainsFunc(t.Topics(), func(topic string) bool { return !h.mayTopic(conn, auth.Describe, topic) })
}

func streamsHeartbeatOf(r *protocol.Request, request *kmsg.StreamsGroupHeartbeatRequest) streams.Heartbeat {
	heartbeat := streams.Heartbeat{
		MemberID:         request.MemberID,
		Epoch:            request.MemberEpoch,
		EndpointEpoch:    request.EndpointInformationEpoch,
		InstanceID:       request.InstanceID,
		RackID:           request.RackID,
		ProcessID:        request.ProcessID,
		ClientID:         textOf(r.Header.ClientID),
		ClientHost:       hostOf(r.Conn),
		RebalanceTimeout: time.Duration(request.RebalanceTimeoutMillis) * time.Millisecond,
		Active:           convert(request.ActiveTasks, tasksOf),
		Standby:          convert(request.StandbyTasks, tasksOf),
		Warmup:           convert(request.WarmupTasks, tasksOf),
		TaskOffsets:      convert(request.TaskOffsets, taskOffsetOf),
		TaskEndOffsets:   convert(request.TaskEndOffsets, taskOffsetOf),
		Shutdown:         request.ShutdownApplication,
		ClientTags: convert(request.ClientTags, func(tag kmsg.StreamsGroupHeartbeatRequestClientTag) streams.KeyValue {
			return streams.KeyValue{Key: tag.Key, Value: tag.Value}
		}),
	}
	if t := request.Topology; t != nil {
		heartbeat.Topology = &streams.Topology{Epoch: t.Epoch, Subtopologies: convert(t.Subtopologies, subtopologyOf)}
	}
	if e := request.UserEndpoint; e != nil {
		heartbeat.Endpoint = &streams.Endpoint{Host: e.Host, Port: e.Port}
	}
	return heartbeat
}

func endpointRow(e streams.EndpointPartitions) kmsg.StreamsGroupHeartbeatResponsePartitionsByUserEndpoint {
	type (
		active  = kmsg.StreamsGroupHeartbeatResponsePartitionsByUserEndpointActivePartition
		standby = kmsg.StreamsGroupHeartbeatResponsePartitionsByUserEndpointStandbyPartition
	)
	return kmsg.StreamsGroupHeartbeatResponsePartitionsByUserEndpoint{
		UserEndpoint:      kmsg.Endpoint{Host: e.Endpoint.Host, Port: e.Endpoint.Port},
		ActivePartitions:  convert(e.Active, func(t streams.TopicPartitions) active { return active{Topic: t.Topic, Partitions: t.Partitions} }),
		StandbyPartitions: convert(e.Standby, func(t streams.TopicPartitions) standby { return standby{Topic: t.Topic, Partitions: t.Partitions} }),
	}
}

func sizeOfEndpoints(endpoints []streams.EndpointPartitions) (size int) {
	for _, e := range endpoints {
		size += rowBytes + len(e.Endpoint.Host)
		for _, t := range slices.Concat(e.Active, e.Standby) {
			size += rowBytes + len(t.Topic) + 4*len(t.Partitions)
		}
	}
	return size
}
