package api

// ConsumerGroupDescribe, key 69, v0-v1 (KIP-848; KIP-1099: member types from v1).
//
// A classic group gets GROUP_ID_NOT_FOUND, upon which clients use
// DescribeGroups. The client needs Describe on every topic in the group's assignments.
//
// Deviations:
//   - Results are in request order (Kafka: errors first).
//   - Groups that do not fit into a response of 64 MiB get INVALID_REQUEST.

import (
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// The member types of a response.
const (
	classicMemberType  = 0
	consumerMemberType = 1
)

var errUndescribableTopics = refuse(kerr.TopicAuthorizationFailed, "The group has described topic(s) that the client is not authorized to describe.")

func (h *Handlers) consumerGroupDescribe(
	ctx context.Context, r *protocol.Request, request *kmsg.ConsumerGroupDescribeRequest,
) (kmsg.Response, error) {
	response := responseTo[*kmsg.ConsumerGroupDescribeResponse](request)
	budget := budgetFor(r)
	defer budget.fit()
	response.Groups = make([]kmsg.ConsumerGroupDescribeResponseGroup, len(request.Groups))
	forEachID(ctx, r, parallelDescriptions, len(request.Groups), func(ctx context.Context, i int) {
		row := &response.Groups[i]
		row.Group, row.AuthorizedOperations = request.Groups[i], notAsked
		d, err := h.describeMembers(ctx, r.Conn, budget, row.Group, Groups.DescribeConsumers)
		if err != nil {
			row.ErrorCode, row.ErrorMessage = codeOf(err), groupMessage(err)
			return
		}
		row.State, row.Epoch, row.AssignmentEpoch, row.AssignorName = d.State.String(), d.Epoch, d.AssignmentEpoch, d.Assignor
		for m := range d.Members {
			row.Members = append(row.Members, consumerRow(&d.Members[m]))
		}
		if request.IncludeAuthorizedOperations {
			row.AuthorizedOperations = h.groupOperationsWithConfigs(r.Conn, row.Group)
		}
	})
	return response, ctx.Err()
}

// describeMembers describes a consumer group or a share group, within the ACLs and the response's size.
func (h *Handlers) describeMembers(
	ctx context.Context, conn *protocol.Conn, budget *responseBudget, id string,
	describe func(Groups, context.Context, string) (consumer.Description, error),
) (d consumer.Description, err error) {
	if err := h.mayGroup(conn, auth.Describe, id); err != nil {
		return d, err
	}
	if err := budget.left(); err != nil {
		return d, err
	}
	if d, err = describe(h.Groups, ctx, id); err != nil {
		return d, err
	}
	size := rowBytes
	for _, m := range d.Members {
		size += rowBytes + len(m.MemberID) + len(textOf(m.InstanceID)) + len(textOf(m.RackID)) + len(m.ClientID) + len(m.Regex)
		for _, name := range m.Topics {
			size += 1 + len(name)
		}
		for _, t := range slices.Concat(m.Assignment, m.Target) {
			if !h.mayTopic(conn, auth.Describe, t.Topic) {
				return d, errUndescribableTopics
			}
			size += rowBytes + len(t.Topic) + 4*len(t.Partitions)
		}
	}
	return d, budget.take(ctx, size)
}

func consumerRow(m *consumer.MemberDescription) kmsg.ConsumerGroupDescribeResponseGroupMember {
	row := kmsg.ConsumerGroupDescribeResponseGroupMember{
		MemberID: m.MemberID, InstanceID: m.InstanceID, RackID: m.RackID, MemberEpoch: m.Epoch,
		ClientID: m.ClientID, ClientHost: m.ClientHost, SubscribedTopics: m.Topics, SubscribedTopicRegex: &m.Regex,
		Assignment: describedAssignment(m.Assignment), TargetAssignment: describedAssignment(m.Target), MemberType: consumerMemberType,
	}
	if m.Classic {
		row.MemberType = classicMemberType
	}
	return row
}

func describedAssignment(topics []consumer.TopicPartitions) kmsg.Assignment {
	rows := make([]kmsg.AssignmentTopicPartition, len(topics))
	for i, t := range topics {
		rows[i].TopicID, rows[i].Topic, rows[i].Partitions = t.TopicID, t.Topic, t.Partitions
	}
	return kmsg.Assignment{TopicPartitions: rows}
}
