package api

// ShareGroupDescribe, key 77, v1 (KIP-932).
//
// A group of another type gets GROUP_ID_NOT_FOUND. The client needs
// Describe on every topic in the group's assignments.
//
// Deviations:
//   - A member is shown with the assignment that its next heartbeat gets (Kafka: its last).
//   - Results are in request order (Kafka: errors first).
//   - Groups that do not fit into a response of 64 MiB get INVALID_REQUEST.

import (
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

func (h *Handlers) shareGroupDescribe(ctx context.Context, r *protocol.Request, request *kmsg.ShareGroupDescribeRequest) (kmsg.Response, error) {
	response := responseTo[*kmsg.ShareGroupDescribeResponse](request)
	budget := budgetFor(r)
	defer budget.fit()
	response.Groups = make([]kmsg.ShareGroupDescribeResponseGroup, len(request.GroupIDs))
	forEachID(ctx, r, parallelDescriptions, len(request.GroupIDs), func(ctx context.Context, i int) {
		row := &response.Groups[i]
		row.GroupID, row.AuthorizedOperations = request.GroupIDs[i], notAsked
		d, err := h.describeMembers(ctx, r.Conn, budget, row.GroupID, Groups.DescribeShareGroup)
		if err != nil {
			row.ErrorCode, row.ErrorMessage = codeOf(err), groupMessage(err)
			return
		}
		row.GroupState, row.GroupEpoch, row.AssignmentEpoch, row.Assignor = d.State.String(), d.Epoch, d.AssignmentEpoch, d.Assignor
		for m := range d.Members {
			row.Members = append(row.Members, shareMemberRow(&d.Members[m]))
		}
		if request.IncludeAuthorizedOperations {
			row.AuthorizedOperations = h.groupOperationsWithConfigs(r.Conn, row.GroupID)
		}
	})
	return response, ctx.Err()
}

func shareMemberRow(m *consumer.MemberDescription) kmsg.ShareGroupDescribeResponseGroupMember {
	topics := make([]kmsg.ShareGroupDescribeResponseGroupMemberAssignmentTopicPartition, len(m.Assignment))
	for i, t := range m.Assignment {
		topics[i].TopicID, topics[i].Topic, topics[i].Partitions = t.TopicID, t.Topic, t.Partitions
	}
	return kmsg.ShareGroupDescribeResponseGroupMember{
		MemberID: m.MemberID, RackID: m.RackID, MemberEpoch: m.Epoch, ClientID: m.ClientID, ClientHost: m.ClientHost,
		SubscribedTopicNames: m.Topics, Assignment: kmsg.ShareGroupDescribeResponseGroupMemberAssignment{TopicPartitions: topics},
	}
}
