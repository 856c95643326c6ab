package api

// StreamsGroupDescribe, key 89, v0-v1 (KIP-1071).
//
// A group of another type gets GROUP_ID_NOT_FOUND. The client needs
// Describe on all topics of the topology. As in Kafka without a plugin, the status of a requested
// topology description is NOT_STORED.
//
// Deviations:
//   - Results are in request order (Kafka: errors first).
//   - Groups that do not fit into a response of 64 MiB get INVALID_REQUEST.
//   - Where the protocol is disabled, the API is not advertised (Kafka: UNSUPPORTED_VERSION).

import (
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-coordinator/streams"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

const topologyDescriptionNotStored = 1

var errUndescribableTopology = refuse(kerr.TopicAuthorizationFailed, "The described group uses topics that the client is not authorized to describe.")

func (h *Handlers) streamsGroupDescribe(
	ctx context.Context, r *protocol.Request, request *kmsg.StreamsGroupDescribeRequest,
) (kmsg.Response, error) {
	response := responseTo[*kmsg.StreamsGroupDescribeResponse](request)
	budget := budgetFor(r)
	defer budget.fit()
	response.Groups = make([]kmsg.StreamsGroupDescribeResponseGroup, len(request.Groups))
	forEachID(ctx, r, parallelDescriptions, len(request.Groups), func(ctx context.Context, i int) {
		row := &response.Groups[i]
		row.Group, row.AuthorizedOperations = request.Groups[i], notAsked
		d, err := h.describeStreams(ctx, r.Conn, budget, row.Group)
		if err != nil {
			row.ErrorCode, row.ErrorMessage = codeOf(err), groupMessage(err)
			return
		}
		row.State, row.Epoch, row.AssignmentEpoch, row.AssignorName = d.State.String(), d.Epoch, d.AssignmentEpoch, new(streams.Assignor)
		row.Topology = &kmsg.StreamsGroupDescribeResponseGroupTopology{
			Epoch: d.Topology.Epoch, Subtopologies: convertNonNull(d.Topology.Subtopologies, subtopologyRow),
		}
		row.Members = convert(d.Members, streamsMemberRow)
		if request.IncludeTopologyDescription {
			row.TopologyDescriptionStatus = topologyDescriptionNotStored
		}
		if request.IncludeAuthorizedOperations {
			row.AuthorizedOperations = h.groupOperationsWithConfigs(r.Conn, row.Group)
		}
	})
	return response, ctx.Err()
}

// describeStreams describes a group within the ACLs and the response's size.
func (h *Handlers) describeStreams(ctx context.Context, conn *protocol.Conn, budget *responseBudget, id string) (d streams.Description, err error) {
	if err := h.mayGroup(conn, auth.Describe, id); err != nil {
		return d, err
	}
	if err := budget.left(); err != nil {
		return d, err
	}
	if d, err = h.Groups.DescribeStreams(ctx, id); err != nil {
		return d, err
	}
	size := rowBytes + sizeOfTopology(&d.Topology)
	for i := range d.Members {
		size += sizeOfStreamsMember(&d.Members[i])
	}
	// A denied group counts too, so that repeating its id does not cost unbounded work.
	if err := budget.take(ctx, size); err != nil {
		return d, err
	}
	if !h.mayDescribeTopology(conn, &d.Topology) {
		return d, errUndescribableTopology
	}
	return d, nil
}

func streamsMemberRow(m streams.MemberDescription) kmsg.StreamsGroupDescribeResponseGroupMember {
	row := kmsg.StreamsGroupDescribeResponseGroupMember{
		MemberID: m.MemberID, MemberEpoch: m.Epoch, InstanceID: m.InstanceID, RackID: m.RackID,
		ClientID: m.ClientID, ClientHost: m.ClientHost, TopologyEpoch: m.TopologyEpoch, ProcessID: m.ProcessID,
		TaskOffsets: convert(m.TaskOffsets, taskOffsetRow), TaskEndOffsets: convert(m.TaskEndOffsets, taskOffsetRow),
		Assignment: assignmentRow(m.Assignment), TargetAssignment: assignmentRow(m.Target),
		ClientTags: convert(m.ClientTags, func(tag streams.KeyValue) kmsg.StreamsGroupDescribeResponseGroupMemberClientTag {
			return kmsg.StreamsGroupDescribeResponseGroupMemberClientTag{Key: tag.Key, Value: tag.Value}
		}),
	}
	if e := m.Endpoint; e != nil {
		row.UserEndpoint = &kmsg.StreamsGroupDescribeResponseGroupMemberUserEndpoint{Host: e.Host, Port: e.Port}
	}
	return row
}

func sizeOfTopology(t *streams.Topology) (size int) {
	for _, s := range t.Subtopologies {
		size += rowBytes + len(s.ID)
		for _, name := range slices.Concat(s.SourceTopics, s.RepartitionSinks) {
			size += rowBytes + len(name)
		}
		for _, topic := range slices.Concat(s.RepartitionSources, s.Changelogs) {
			size += rowBytes + len(topic.Name) + sizeOfPairs(topic.Configs)
		}
	}
	return size
}

func sizeOfStreamsMember(m *streams.MemberDescription) int {
	size := rowBytes + len(m.MemberID) + len(textOf(m.InstanceID)) + len(textOf(m.RackID)) + len(m.ClientID) + len(m.ProcessID) + sizeOfPairs(m.ClientTags)
	if m.Endpoint != nil {
		size += len(m.Endpoint.Host)
	}
	for _, o := range slices.Concat(m.TaskOffsets, m.TaskEndOffsets) {
		size += rowBytes + len(o.Subtopology)
	}
	for _, t := range slices.Concat(m.Assignment.Active, m.Assignment.Standby, m.Target.Active, m.Target.Standby) {
		size += rowBytes + len(t.Subtopology) + 4*len(t.Partitions)
	}
	return size
}

func sizeOfPairs(pairs []streams.KeyValue) (size int) {
	for _, pair := range pairs {
		size += rowBytes + len(pair.Key) + len(pair.Value)
	}
	return size
}
