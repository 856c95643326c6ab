package api

// DescribeGroups, key 15, v0-v6 (KIP-430: authorized operations from v3, KIP-345: instance ids from
// v4, KIP-1043: errors for missing groups from v6).
//
// A group that does not exist or is not a classic group is reported as Dead: without an error
// before v6, and with GROUP_ID_NOT_FOUND from then on.
//
// Deviations:
//   - After a failover during a downgrade to the classic protocol, a member "departed-member" is
//     shown until its session expires.
//   - Before v6, authorized operations leave out DescribeConfigs and AlterConfigs, as in Kafka 3.7.
//   - Groups that do not fit into a response of 64 MiB get INVALID_REQUEST.

import (
	"context"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-coordinator/group"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// describeWithNotFound is the first version with an error for a group that is Dead.
const describeWithNotFound = 6

func (h *Handlers) describeGroups(ctx context.Context, r *protocol.Request, request *kmsg.DescribeGroupsRequest) (kmsg.Response, error) {
	response := responseTo[*kmsg.DescribeGroupsResponse](request)
	budget := budgetFor(r)
	defer budget.fit()
	response.Groups = make([]kmsg.DescribeGroupsResponseGroup, len(request.Groups))
	forEachID(ctx, r, parallelDescriptions, len(request.Groups), func(ctx context.Context, i int) {
		response.Groups[i] = h.describeGroup(ctx, r.Conn, budget, request.Version, request.Groups[i])
	})
	for i := range response.Groups {
		switch row := &response.Groups[i]; {
		case !request.IncludeAuthorizedOperations || row.ErrorCode != 0:
		case request.Version >= describeWithNotFound:
			row.AuthorizedOperations = h.groupOperationsWithConfigs(r.Conn, row.Group)
		default:
			row.AuthorizedOperations = h.authorizedOperations(r.Conn, auth.Group, row.Group)
		}
	}
	return response, ctx.Err()
}

func (h *Handlers) describeGroup(ctx context.Context, conn *protocol.Conn, budget *responseBudget, version int16, id string) kmsg.DescribeGroupsResponseGroup {
	row := kmsg.NewDescribeGroupsResponseGroup()
	row.Group, row.AuthorizedOperations, row.Members = id, notAsked, []kmsg.DescribeGroupsResponseGroupMember{}
	described := group.Description{}
	err := h.mayGroup(conn, auth.Describe, id)
	if err == nil {
		err = budget.left()
	}
	if err == nil {
		described, err = h.Groups.Describe(ctx, id)
	}
	if err == nil {
		err = budget.take(ctx, sizeOfGroup(described))
	}
	if err != nil {
		row.ErrorCode = codeOf(err)
		return row
	}
	row.State, row.ProtocolType, row.Protocol = described.State.String(), described.ProtocolType, described.Protocol
	if described.State == group.Dead && version >= describeWithNotFound {
		row.ErrorCode, row.ErrorMessage = kerr.GroupIDNotFound.Code, notClassic(id, described.Type)
	}
	for _, m := range described.Members {
		member := kmsg.NewDescribeGroupsResponseGroupMember()
		member.MemberID, member.InstanceID, member.ClientID, member.ClientHost = m.MemberID, m.InstanceID, m.ClientID, m.ClientHost
		member.ProtocolMetadata, member.MemberAssignment = m.Metadata, m.Assignment
		row.Members = append(row.Members, member)
	}
	return row
}

func notClassic(id string, found group.Type) *string {
	if found != group.Classic {
		return shortened("Group " + id + " is not a classic group.")
	}
	return shortened("Group " + id + " not found.")
}

// sizeOfGroup is about what a group takes in the answer.
func sizeOfGroup(described group.Description) int {
	size := rowBytes
	for _, m := range described.Members {
		size += rowBytes + len(m.MemberID) + len(m.ClientID) + len(m.ClientHost) + len(m.Metadata) + len(m.Assignment)
	}
	return size
}
