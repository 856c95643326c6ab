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
	for _, wanted := range request.Topics {
		topic, err := findTopic(snapshot, wanted.Topic)
		if !everyTopic && !h.mayTopic(r.Conn, auth.Describe, wanted.Topic) {
			topic, err = nil, kerr.TopicAuthorizationFailed
		}
		answer := kmsg.NewOffsetForLeaderEpochResponseTopic()
		answer.Topic = wanted.Topic
		for _, partition := range wanted.Partitions {
			row := kmsg.NewOffsetForLeaderEpochResponseTopicPartition()
			row.Partition, row.LeaderEpoch, row.EndOffset = partition.Partition, -1, -1
			found := err
			if found == nil {
				found = h.endOfEpoch(ctx, r, topic, &partition, &row)
			}
			row.ErrorCode = codeOf(found)
			answer.Partitions = append(answer.Partitions, row)
		}
		response.Topics = append(response.Topics, answer)
	}
	return response, ctx.Err()
}

func (h *Handlers) endOfEpoch(ctx context.Context, r *protocol.Request, topic *catalog.Topic,
	wanted *kmsg.OffsetForLeaderEpochRequestTopicPartition, row *kmsg.OffsetForLeaderEpochResponseTopicPartition,
) error {
	var epoch storage.Epoch
	var end int64
	err := h.asLeader(ctx, r, topic, wanted.Partition, func(p *storage.Partition) error {
		epoch, end = p.OffsetForLeaderEpoch(storage.Epoch(wanted.LeaderEpoch))
		if wanted.LeaderEpoch == 0 && p.EpochForOffset(p.Offsets().LogStart) != 0 {
			epoch, end = 0, p.Offsets().HighWatermark
		}
		return compareLeaderEpoch(p, wanted.CurrentLeaderEpoch)
	})
	if err != nil {
		return err
	}
	row.LeaderEpoch, row.EndOffset = int32(epoch), end
	return nil
}
