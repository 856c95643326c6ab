package api

// ShareAcknowledge, key 79, v1-v2 (KIP-932; v2: renewal, KIP-1222).
//
// A partition's acknowledgements apply all or none, and are confirmed
// once the group's coordinator has stored them.
//
// Deviations:
//   - Acknowledging a finished record again succeeds (Kafka may return INVALID_RECORD_STATE).
//   - Acknowledgements that are not durable after 4 s get REQUEST_TIMED_OUT. They stay applied, and
//     are stored later (Kafka rolls back after a failed write).
//   - A partition that the group has not fetched from this leader gets INVALID_RECORD_STATE (Kafka:
//     UNKNOWN_TOPIC_OR_PARTITION, which clients retry).
//   - A request may name 100,000 partitions (INVALID_REQUEST).

import (
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/sharesession"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/sharepartition"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

func (h *Handlers) shareAcknowledge(ctx context.Context, r *protocol.Request, request *kmsg.ShareAcknowledgeRequest) (kmsg.Response, error) {
	response := responseTo[*kmsg.ShareAcknowledgeResponse](request)
	c, err := h.beginShareAcknowledge(r.Conn, request)
	if err != nil {
		response.ErrorCode, response.ErrorMessage = shareSessionError(err)
		return response, nil
	}
	c.acknowledge(ctx, request.ShareSessionEpoch, request.IsRenewAck)
	response.AcquisitionLockTimeoutMillis = c.lockMillis()
	slices.SortFunc(c.order, sharesession.Partition.Compare)
	for i, id := range c.order {
		if i == 0 || id.TopicID != c.order[i-1].TopicID {
			response.Topics = append(response.Topics, kmsg.ShareAcknowledgeResponseTopic{TopicID: id.TopicID})
		}
		answer := kmsg.ShareAcknowledgeResponseTopicPartition{Partition: id.Index}
		answer.ErrorCode, answer.ErrorMessage = shareSessionError(c.rows[id].ackErr)
		answer.CurrentLeader = kmsg.ShareAcknowledgeResponseTopicPartitionCurrentLeader(c.leader(id, answer.ErrorCode))
		topic := &response.Topics[len(response.Topics)-1]
		topic.Partitions = append(topic.Partitions, answer)
	}
	for _, endpoint := range c.endpoints {
		response.NodeEndpoints = append(response.NodeEndpoints, kmsg.ShareAcknowledgeResponseNodeEndpoint(endpoint))
	}
	return response, ctx.Err()
}

func (h *Handlers) beginShareAcknowledge(conn *protocol.Conn, request *kmsg.ShareAcknowledgeRequest) (*shareCall, error) {
	count := 0
	for _, topic := range request.Topics {
		count += len(topic.Partitions)
	}
	c, err := h.beginShareCall(conn, request.GroupID, request.MemberID, count)
	if err != nil {
		return nil, err
	}
	for _, topic := range request.Topics {
		for _, p := range topic.Partitions {
			id := sharesession.Partition{TopicID: topic.TopicID, Index: p.Partition}
			row := c.row(id)
			for _, b := range p.AcknowledgementBatches {
				row.batches = append(row.batches, sharepartition.Batch{First: b.FirstOffset, Last: b.LastOffset, Types: b.AcknowledgeTypes})
			}
			if len(row.batches) == 0 {
				_, row.ackErr = c.source(h.Catalog.Snapshot(), id)
			}
		}
	}
	c.session, err = h.ShareSessions.Continue(c.key, request.ShareSessionEpoch, nil, nil)
	return c, err
}
