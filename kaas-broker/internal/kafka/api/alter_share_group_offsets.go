package api

// AlterShareGroupOffsets, key 91, v0 (KIP-932).
//
// Sets the start offsets of a group without members, and creates the
// group if necessary. After a negative offset, share.auto.offset.reset applies again.
//
// Deviations:
//   - The next member starts at the new offset, even while an old share session is open.
//   - A request without a valid partition creates no group.
//   - Results are in request order, and lack the id of a topic that the client may not read.
//   - More than about 40,000 partitions at once get INVALID_COMMIT_OFFSET_SIZE.

import (
	"context"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-coordinator/share"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

func (h *Handlers) alterShareGroupOffsets(
	ctx context.Context, r *protocol.Request, request *kmsg.AlterShareGroupOffsetsRequest,
) (kmsg.Response, error) {
	response := responseTo[*kmsg.AlterShareGroupOffsetsResponse](request)
	err := h.mayGroup(r.Conn, auth.Read, request.GroupID)
	if err == nil {
		var starts map[share.Partition]int64
		response.Topics, starts = h.shareStarts(r.Conn, request)
		err = h.Groups.ResetShareOffsets(ctx, request.GroupID, starts)
	}
	if err != nil {
		response.Topics = nil
		response.ErrorCode, response.ErrorMessage = shareOffsetsError(err)
	}
	return response, ctx.Err()
}

// shareStarts returns the result of each partition, and the start offsets of those without an error.
func (h *Handlers) shareStarts(
	conn *protocol.Conn, request *kmsg.AlterShareGroupOffsetsRequest,
) ([]kmsg.AlterShareGroupOffsetsResponseTopic, map[share.Partition]int64) {
	snapshot, starts := h.Catalog.Snapshot(), map[share.Partition]int64{}
	topics := make([]kmsg.AlterShareGroupOffsetsResponseTopic, len(request.Topics))
	for t, wanted := range request.Topics {
		topic, err := h.topicFor(conn, snapshot, auth.Read, wanted.Topic)
		topics[t].Topic = wanted.Topic
		if err == nil {
			topics[t].TopicID = topic.ID
		}
		topics[t].Partitions = make([]kmsg.AlterShareGroupOffsetsResponseTopicPartition, len(wanted.Partitions))
		for i, p := range wanted.Partitions {
			row := &topics[t].Partitions[i]
			row.Partition = p.Partition
			switch {
			case err != nil:
				row.ErrorCode, row.ErrorMessage = plainly(err)
			case !topic.HasPartition(p.Partition):
				row.ErrorCode, row.ErrorMessage = plainly(kerr.UnknownTopicOrPartition)
			default:
				starts[share.Partition{Topic: topic.Name, TopicID: topic.ID, Partition: p.Partition}] = p.StartOffset
			}
		}
	}
	return topics, starts
}

// shareOffsetsError is the error of a whole request that changes offsets. It always has a message.
func shareOffsetsError(err error) (code int16, message *string) {
	message = groupMessage(err)
	if message == nil {
		return plainly(err)
	}
	return codeOf(err), message
}
