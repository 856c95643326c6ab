package api

// DeleteShareGroupOffsets, key 92, v0 (KIP-932).
//
// Deletes the state that a group without members has of topics, so that
// share.auto.offset.reset applies again. A topic without state gets UNKNOWN_TOPIC_OR_PARTITION.
//
// Deviations:
//   - Results are in request order (Kafka: errors last).

import (
	"context"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

func (h *Handlers) deleteShareGroupOffsets(
	ctx context.Context, r *protocol.Request, request *kmsg.DeleteShareGroupOffsetsRequest,
) (kmsg.Response, error) {
	response := responseTo[*kmsg.DeleteShareGroupOffsetsResponse](request)
	if err := h.mayGroup(r.Conn, auth.Delete, request.GroupID); err != nil {
		response.ErrorCode, response.ErrorMessage = plainly(err)
		return response, nil
	}
	snapshot, rows := h.Catalog.Snapshot(), make([]kmsg.DeleteShareGroupOffsetsResponseTopic, len(request.Topics))
	var names []string
	for i, wanted := range request.Topics {
		rows[i].Topic = wanted.Topic
		if topic, err := h.topicFor(r.Conn, snapshot, auth.Read, wanted.Topic); err != nil {
			rows[i].ErrorCode, rows[i].ErrorMessage = plainly(err)
		} else {
			rows[i].TopicID, names = topic.ID, append(names, topic.Name)
		}
	}
	deleted, err := h.Groups.DeleteShareOffsets(ctx, request.GroupID, names)
	if err != nil {
		response.ErrorCode, response.ErrorMessage = shareOffsetsError(err)
		return response, ctx.Err()
	}
	for i, row := range rows {
		if row.ErrorCode == 0 && !deleted[row.Topic] {
			rows[i] = kmsg.DeleteShareGroupOffsetsResponseTopic{
				Topic: row.Topic, ErrorCode: kerr.UnknownTopicOrPartition.Code, ErrorMessage: new("There is no offset information to delete."),
			}
		}
	}
	response.Topics = rows
	return response, nil
}
