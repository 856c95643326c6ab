package api

// OffsetForLeaderEpoch, key 23, v0-v4 (KIP-101, KIP-279, KIP-320).
//
// The response waits for a claim check. A replaced leader could return an end offset that is too
// low, which the client would take for data loss.
//
// Deviations:
//   - The current epoch ends at the high watermark, not at the log end, because later records may
//     still be lost.
//   - The first leader of a partition has an epoch above 0. Epoch 0, which offsets from Kafka and
//     from some clients carry, ends at the high watermark, so that it never looks like a truncation.
//     Only a log with mirrored records of epoch 0 ends it after those.

import (
	"context"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-protocol"
	"github.com/kaas-rs/kaas/kaas-storage"
)

func (h *Handlers) offsetForLeaderEpoch(ctx context.Context, r *protocol.Request, request *kmsg.OffsetForLeaderEpochRequest) (kmsg.Response, error) {
	response := responseTo[*kmsg.OffsetForLeaderEpochResponse](request)
	snapshot := h.Catalog.Snapshot()
	everyTopic := h.hasClusterACL(r.Conn, auth.ClusterAction) // brokers have it
	var queries []leaderQuery
	response.Topics = make([]kmsg.OffsetForLeaderEpochResponseTopic, len(request.Topics))
	for t, wanted := range request.Topics {
		topic, err := findTopic(snapshot, wanted.Topic)
		if !everyTopic && !h.mayTopic(r.Conn, auth.Describe, wanted.Topic) {
			err = kerr.TopicAuthorizationFailed
		}
		answer := &response.Topics[t]
		answer.Topic = wanted.Topic
		answer.Partitions = make([]kmsg.OffsetForLeaderEpochResponseTopicPartition, len(wanted.Partitions))
		for i := range wanted.Partitions {
			row := &answer.Partitions[i]
			*row = kmsg.OffsetForLeaderEpochResponseTopicPartition{
				Partition: wanted.Partitions[i].Partition, LeaderEpoch: -1, EndOffset: -1, ErrorCode: codeOf(err),
			}
			if err == nil {
				queries = append(queries, endOfEpoch(topic, &wanted.Partitions[i], row))
			}
		}
	}
	h.asLeader(ctx, r, queries)
	return response, ctx.Err()
}

func endOfEpoch(
	topic *catalog.Topic, wanted *kmsg.OffsetForLeaderEpochRequestTopicPartition, row *kmsg.OffsetForLeaderEpochResponseTopicPartition,
) leaderQuery {
	return leaderQuery{
		topic: topic,
		index: wanted.Partition,
		answer: func(_ context.Context, p *storage.Partition) error {
			epoch, end := p.OffsetForLeaderEpoch(storage.Epoch(wanted.LeaderEpoch))
			if wanted.LeaderEpoch == 0 && p.EpochForOffset(p.Offsets().LogStart) != 0 {
				epoch, end = 0, p.Offsets().HighWatermark
			}
			row.LeaderEpoch, row.EndOffset = int32(epoch), end
			return compareLeaderEpoch(p, wanted.CurrentLeaderEpoch)
		},
		reply: func(err error) {
			row.ErrorCode = codeOf(err)
			if err != nil {
				row.LeaderEpoch, row.EndOffset = -1, -1
			}
		},
	}
}
