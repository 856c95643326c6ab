package api

// ListGroups, key 16, v0-v4 (KIP-518: states from v4).
//
// A client that may describe the cluster sees all groups. Other clients see the groups that they
// may describe. The state filter is case-sensitive, and an unknown state matches nothing.
//
// Deviations:
//   - Coordinator partitions that are loading are left out without an error (Kafka adds
//     COORDINATOR_LOAD_IN_PROGRESS), because tools ask every broker and fail on any error.

import (
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

func (h *Handlers) listGroups(ctx context.Context, r *protocol.Request, request *kmsg.ListGroupsRequest) (kmsg.Response, error) {
	response := responseTo[*kmsg.ListGroupsResponse](request)
	response.Groups = []kmsg.ListGroupsResponseGroup{}
	all, err := h.Groups.List(ctx)
	if err != nil {
		return nil, err
	}
	mayAll := h.mayCluster(r.Conn, auth.Describe)
	for _, g := range all {
		switch {
		case len(request.StatesFilter) > 0 && !slices.Contains(request.StatesFilter, g.State.String()):
		case !mayAll && h.mayGroup(r.Conn, auth.Describe, g.ID) != nil:
		default:
			row := kmsg.NewListGroupsResponseGroup()
			row.Group, row.ProtocolType, row.GroupState = g.ID, g.ProtocolType, g.State.String()
			response.Groups = append(response.Groups, row)
		}
	}
	return response, nil
}
