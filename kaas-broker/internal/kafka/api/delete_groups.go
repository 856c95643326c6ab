package api

// DeleteGroups, key 42, v0-v3 (KIP-229; error messages from v3).
//
// Durably deletes a group without members and all its offsets, including those of open
// transactions, or the delivery state of a share group.
//
// Deviations:
//   - Results are in request order (Kafka: in no particular order).

import (
	"context"
	"errors"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

func (h *Handlers) deleteGroups(ctx context.Context, r *protocol.Request, request *kmsg.DeleteGroupsRequest) (kmsg.Response, error) {
	response := responseTo[*kmsg.DeleteGroupsResponse](request)
	ids := once(request.Groups)
	response.Groups = make([]kmsg.DeleteGroupsResponseGroup, len(ids))
	forEachID(ctx, r, parallelChanges, len(ids), func(ctx context.Context, i int) {
		err := h.mayGroup(r.Conn, auth.Delete, ids[i])
		if err == nil {
			err = h.Groups.Delete(ctx, ids[i])
		}
		row := &response.Groups[i]
		row.Default()
		row.Group, row.ErrorCode = ids[i], codeOf(err)
		if err != nil && !errors.Is(err, coordinator.ErrGroupNotFound) && !errors.Is(err, coordinator.ErrNonEmptyGroup) {
			row.ErrorMessage = groupMessage(err)
		}
	})
	return response, ctx.Err()
}
