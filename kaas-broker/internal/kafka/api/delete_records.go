package api

// DeleteRecords, key 21, v0-v2 (KIP-107).
//
// Offset -1 means the high watermark. An offset at or below the log start succeeds and changes
// nothing. The response is sent once the new log start is durable.
//
// Deviations:
//   - A mirror topic gets POLICY_VIOLATION until it is promoted.
//   - The new log start survives kill -9 (Kafka loses it until its next checkpoint).
//   - timeout_ms bounds the wait for earlier appends. A file operation that hangs is bounded by
//     kaas.fsync.max.latency.ms instead.

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-protocol"
	"github.com/kaas-rs/kaas/kaas-storage"
)

func (h *Handlers) deleteRecords(ctx context.Context, r *protocol.Request, request *kmsg.DeleteRecordsRequest) (kmsg.Response, error) {
	response := responseTo[*kmsg.DeleteRecordsResponse](request)
	limited, cancel := context.WithTimeout(ctx, max(time.Duration(request.TimeoutMillis)*time.Millisecond, leastTimeout))
	defer cancel()
	snapshot := h.Catalog.Snapshot()
	onlyOnce(request)
	var queries []leaderQuery
	response.Topics = make([]kmsg.DeleteRecordsResponseTopic, len(request.Topics))
	for t, wanted := range request.Topics {
		topic, err := h.topicFor(r.Conn, snapshot, auth.Delete, wanted.Topic)
		if err == nil && topic.Internal {
			err = kerr.InvalidTopicException
		}
		answer := &response.Topics[t]
		answer.Topic = wanted.Topic
		answer.Partitions = make([]kmsg.DeleteRecordsResponseTopicPartition, len(wanted.Partitions))
		for i, partition := range wanted.Partitions {
			row := &answer.Partitions[i]
			row.Partition, row.LowWatermark = partition.Partition, -1
			if err != nil {
				row.ErrorCode = codeOf(err)
				continue
			}
			queries = append(queries, deleteBefore(topic, partition.Offset, row))
		}
	}
	h.asLeader(limited, r, queries)
	return response, ctx.Err()
}

// onlyOnce leaves the last mention of a partition that is named more than once in a topic, as Kafka
// does.
func onlyOnce(request *kmsg.DeleteRecordsRequest) {
	for t := range request.Topics {
		topic := &request.Topics[t]
		last := make(map[int32]int, len(topic.Partitions))
		for i, partition := range topic.Partitions {
			last[partition.Partition] = i
		}
		if len(last) == len(topic.Partitions) {
			continue
		}
		kept := make([]kmsg.DeleteRecordsRequestTopicPartition, 0, len(last))
		for i, partition := range topic.Partitions {
			if last[partition.Partition] == i {
				kept = append(kept, partition)
			}
		}
		topic.Partitions = kept
	}
}

// deleteBefore moves a partition's log start.
func deleteBefore(topic *catalog.Topic, offset int64, row *kmsg.DeleteRecordsResponseTopicPartition) leaderQuery {
	return leaderQuery{
		topic: topic,
		index: row.Partition,
		answer: func(ctx context.Context, p *storage.Partition) (err error) {
			if !topic.Effective.Delete {
				return kerr.PolicyViolation
			}
			row.LowWatermark, err = p.DeleteRecords(ctx, offset)
			return err
		},
		reply: func(err error) {
			row.ErrorCode = codeOf(err)
			if err != nil {
				row.LowWatermark = -1
			}
		},
	}
}
