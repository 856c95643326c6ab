package api

// ShareFetch, key 78, v1-v2 (KIP-932; v2: acquire modes, KIP-1206, and renewal, KIP-1222).
//
// Acknowledgements are handled first, as in ShareAcknowledge. Records
// are acquired once those are durable, and are sent as whole batches from the log's files. While the
// group's coordinator is unavailable, a partition that is not loaded has no records and no error.
//
// Deviations:
//   - Only unfinished records count against share.partition.max.record.locks (Kafka: all offsets
//     from the first unfinished one).
//   - A client over its quota acquires nothing (Kafka locks records that it does not send).
//   - MinBytes and BatchSize are ignored. Completing a batch adds at most 10,000 records.
//   - With a delivery limit above 2, a record's last attempt is alone in its response. Earlier
//     attempts are not reduced (Kafka halves them).
//   - Control batches, empty batches and gaps between batches are never acquired.
//   - An unknown topic gets UNKNOWN_TOPIC_ID for each partition (Kafka may fail the whole request).
//   - A request without records waits up to remote.fetch.max.wait.ms for a load, even if MaxWaitMs
//     is lower.
//   - A request may name 100,000 partitions (INVALID_REQUEST), and the sessions of a broker may have
//     1,000,000 (SHARE_SESSION_LIMIT_REACHED).

import (
	"context"
	"errors"
	"math"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/worktime"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/sharesession"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/sharepartition"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// The values of ShareAcquireMode.
const (
	batchOptimized = 0
	recordLimit    = 1
)

func (h *Handlers) shareFetch(_ context.Context, r *protocol.Request, request *kmsg.ShareFetchRequest) protocol.FinishFunc {
	return func(ctx context.Context) (protocol.Reply, error) {
		response := responseTo[*kmsg.ShareFetchResponse](request)
		deadline := time.Now().Add(time.Duration(request.MaxWaitMillis) * time.Millisecond)
		c, err := h.beginShareFetch(r.Conn, request)
		if errors.Is(err, sharesession.ErrLimit) {
			h.delayRefusal(ctx, r.Conn, deadline)
			c, err = h.beginShareFetch(r.Conn, request) // a session may have ended meanwhile
		}
		if err != nil {
			response.ErrorCode, response.ErrorMessage = shareSessionError(err)
			return protocol.Reply{Message: response}, ctx.Err()
		}
		timedOut := c.acknowledge(ctx, request.ShareSessionEpoch, request.IsRenewAck)
		allowance, throttle := math.MaxInt, time.Duration(0)
		if h.FetchQuota != nil {
			allowance, throttle = h.FetchQuota.Allowance(r)
			response.ThrottleMillis = int32((throttle + time.Millisecond - 1) / time.Millisecond)
		}
		if !timedOut && throttle == 0 && request.MaxRecords > 0 {
			fetch := sharepartition.Fetch{
				Request: r, Member: c.key.Member, MaxRecords: int64(request.MaxRecords), RecordLimit: request.ShareAcquireMode == recordLimit,
				MaxBytes: int64(min(int(request.MaxBytes), h.Config.Fetch.MaxBytes, allowance)),
			}
			if request.MaxBytes <= 0 { // no records, as in Kafka; without the wait a client would spin
				fetch.MaxRecords = 0
			}
			c.poll(ctx, r, deadline, fetch)
		}
		if request.ShareSessionEpoch != sharesession.InitialEpoch {
			c.order = slices.DeleteFunc(c.order, func(id sharesession.Partition) bool {
				row := c.rows[id]
				return len(row.batches) == 0 && row.records == nil && row.fetchErr == nil
			})
		}
		return c.fetchReply(response), nil
	}
}

// delayRefusal uses up a request's wait, because clients retry without a backoff.
func (h *Handlers) delayRefusal(ctx context.Context, conn *protocol.Conn, deadline time.Time) {
	defer worktime.Pause(ctx)()
	serving, cancel := whileServing(ctx, conn)
	defer cancel()
	_ = h.timers.wait(ctx, serving.Done(), deadline)
}

func (h *Handlers) beginShareFetch(conn *protocol.Conn, request *kmsg.ShareFetchRequest) (*shareCall, error) {
	count := 0
	for _, topic := range request.Topics {
		count += len(topic.Partitions)
	}
	for _, topic := range request.ForgottenTopicsData {
		count += len(topic.Partitions)
	}
	c, err := h.beginShareCall(conn, request.GroupID, request.MemberID, count)
	switch {
	case err != nil:
		return nil, err
	case request.IsRenewAck && request.MaxBytes|request.MinBytes|request.MaxRecords|request.MaxWaitMillis != 0:
		return nil, refuse(kerr.InvalidRequest, "with IsRenewAck, MaxBytes, MinBytes, MaxRecords and MaxWaitMs must be 0")
	case request.ShareAcquireMode != batchOptimized && request.ShareAcquireMode != recordLimit:
		return nil, refuse(kerr.InvalidRequest, "ShareAcquireMode must be 0 (batch_optimized) or 1 (record_limit)")
	}
	opens := request.ShareSessionEpoch == sharesession.InitialEpoch
	for _, topic := range request.Topics {
		for _, p := range topic.Partitions {
			row := c.row(sharesession.Partition{TopicID: topic.TopicID, Index: p.Partition})
			for _, b := range p.AcknowledgementBatches {
				if opens {
					return nil, refuse(kerr.InvalidRequest, "a request that opens a share session cannot acknowledge records")
				}
				row.batches = append(row.batches, sharepartition.Batch{First: b.FirstOffset, Last: b.LastOffset, Types: b.AcknowledgeTypes})
			}
		}
	}
	if opens {
		c.session, err = h.ShareSessions.Open(c.key, conn, c.order)
		return c, err
	}
	var forgotten []sharesession.Partition
	for _, topic := range request.ForgottenTopicsData {
		for _, index := range topic.Partitions {
			forgotten = append(forgotten, sharesession.Partition{TopicID: topic.TopicID, Index: index})
		}
	}
	c.session, err = h.ShareSessions.Continue(c.key, request.ShareSessionEpoch, c.order, forgotten)
	return c, err
}

func (c *shareCall) fetchReply(response *kmsg.ShareFetchResponse) protocol.Reply {
	reply := protocol.Reply{Message: response}
	slices.SortFunc(c.order, sharesession.Partition.Compare)
	for i, id := range c.order {
		if i == 0 || id.TopicID != c.order[i-1].TopicID {
			response.Topics = append(response.Topics, kmsg.ShareFetchResponseTopic{TopicID: id.TopicID})
			reply.Sections = append(reply.Sections, nil)
		}
		row, answer := c.rows[id], kmsg.ShareFetchResponseTopicPartition{Partition: id.Index}
		answer.ErrorCode, answer.ErrorMessage = shareSessionError(row.fetchErr)
		answer.AcknowledgeErrorCode, answer.AcknowledgeErrorMessage = shareSessionError(row.ackErr)
		answer.CurrentLeader = c.leader(id, answer.ErrorCode, answer.AcknowledgeErrorCode)
		var section protocol.Section
		if row.records != nil {
			section = row.records
			for _, r := range row.records.Acquired {
				answer.AcquiredRecords = append(answer.AcquiredRecords,
					kmsg.ShareFetchResponseTopicPartitionAcquiredRecord{FirstOffset: r.First, LastOffset: r.Last, DeliveryCount: r.Deliveries})
			}
		}
		t := len(response.Topics) - 1
		response.Topics[t].Partitions = append(response.Topics[t].Partitions, answer)
		reply.Sections[t] = append(reply.Sections[t], section)
	}
	response.AcquisitionLockTimeoutMillis, response.NodeEndpoints = c.lockMillis(), c.endpoints
	return reply
}
