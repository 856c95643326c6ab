package api

// ShareGroupHeartbeat, key 76, v1 (KIP-932).
//
// A member that joins creates the group. The id of a group of another
// type gets GROUP_ID_NOT_FOUND, even if that group is empty.
//
// Deviations:
//   - The response to a join has the member's partitions (Kafka: a later heartbeat), and
//     share.assignment.interval.ms delays nothing.
//   - Any lower member epoch gets the assignment (Kafka: FENCED_MEMBER_EPOCH, except for the previous
//     one). The epoch also rises when the coordinator changes.
//   - The assignment is round robin, and not sticky.
//   - Rack and subscription have the limits of ConsumerGroupHeartbeat.

import (
	"context"
	"slices"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
	"github.com/kaas-rs/kaas/kaas-coordinator/share"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// isShareMemberID reports whether Kafka accepts a member id: it may be as long as a UUID's text.
func isShareMemberID(id string) bool { return id != "" && utf8.RuneCountInString(id) <= 36 }

func (h *Handlers) shareGroupHeartbeat(ctx context.Context, r *protocol.Request, request *kmsg.ShareGroupHeartbeatRequest) (kmsg.Response, error) {
	response := responseTo[*kmsg.ShareGroupHeartbeatResponse](request)
	var result consumer.HeartbeatResult
	err := h.mayGroup(r.Conn, auth.Read, request.GroupID)
	switch {
	case err != nil:
	case !isShareMemberID(request.MemberID):
		err = refuse(kerr.InvalidRequest, "MemberId must have 1 to 36 characters.")
	case slices.ContainsFunc(request.SubscribedTopicNames, func(topic string) bool { return !h.mayTopic(r.Conn, auth.Describe, topic) }):
		err = kerr.TopicAuthorizationFailed
	default:
		result, err = h.Groups.ShareHeartbeat(ctx, request.GroupID, share.Heartbeat{
			MemberID: request.MemberID, Epoch: request.MemberEpoch, RackID: request.RackID,
			ClientID: textOf(r.Header.ClientID), ClientHost: hostOf(r.Conn), Topics: request.SubscribedTopicNames,
		})
	}
	if err != nil {
		response.ErrorCode, response.ErrorMessage = codeOf(err), groupMessage(err)
		return response, ctx.Err()
	}
	response.MemberID, response.MemberEpoch = &result.MemberID, result.Epoch
	response.HeartbeatIntervalMillis = int32(result.Interval.Milliseconds())
	if result.Assignment != nil {
		topics := make([]kmsg.ShareGroupHeartbeatResponseAssignmentTopicPartition, len(result.Assignment))
		for i, t := range result.Assignment {
			topics[i].TopicID, topics[i].Partitions = t.TopicID, t.Partitions
		}
		response.Assignment = &kmsg.ShareGroupHeartbeatResponseAssignment{TopicPartitions: topics}
	}
	return response, nil
}
