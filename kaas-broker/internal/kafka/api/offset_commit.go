package api

// OffsetCommit, key 8, v0-v10 (KIP-848: member epochs from v9, topic ids from v10).
//
// The response is sent once the commit is durable and this broker is confirmed as the group's
// coordinator. An offset is stored with its topic id, so a recreated topic starts without offsets.
// v0 means offsets in ZooKeeper and gets UNSUPPORTED_VERSION, as in Kafka with KRaft.
//
// A member of the consumer protocol may commit with an older epoch for partitions that it has held
// since then (KIP-1251).
//
// Deviations:
//   - A commit of librdkafka 2.11.1 or later waits up to 2 s for a loading coordinator.
//   - A commit whose connection has closed lowers no offset, because the client may have committed
//     more on a new one.
//   - The retention of an empty consumer group's offsets starts when its last member has left, as
//     in a classic group (Kafka: at the commit).
//   - In v9, a member of a group that does not exist gets ILLEGAL_GENERATION, as in Kafka 3.7
//     (Kafka 4: GROUP_ID_NOT_FOUND).
//   - Results are in request order (Kafka: errors first), and a repeated partition gets a result
//     each time.
//   - A commit of more than 8 MiB gets INVALID_COMMIT_OFFSET_SIZE (Kafka: more than the largest
//     message of __consumer_offsets, 1 MiB).

import (
	"cmp"
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/saturate"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-coordinator/group"
	"github.com/kaas-rs/kaas/kaas-coordinator/offset"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// commitWithEpochs is the first version for members of the consumer protocol.
const commitWithEpochs = 9

// commitCall is one OffsetCommit request.
type commitCall struct {
	request  *kmsg.OffsetCommitRequest
	response *kmsg.OffsetCommitResponse
	offsets  []coordinator.CommitOffset
	rows     []*kmsg.OffsetCommitResponseTopicPartition // of the offsets
}

func (h *Handlers) offsetCommit(ctx context.Context, r *protocol.Request, request *kmsg.OffsetCommitRequest) (kmsg.Response, error) {
	call := &commitCall{request: request, response: responseTo[*kmsg.OffsetCommitResponse](request)}
	refused := h.mayGroup(r.Conn, auth.Read, request.Group)
	if refused == nil {
		h.sortOut(r.Conn, call)
	} else {
		call.answer(func(int) error { return refused })
	}
	switch {
	case len(call.offsets) == 0:
	case request.Version == 0:
		call.answer(func(int) error { return kerr.UnsupportedVersion })
	default:
		if err := h.commit(ctx, r, call); err != nil {
			return nil, err
		}
	}
	return call.response, nil
}

// answer fills the response with the error that of returns for each topic, by its index.
func (c *commitCall) answer(of func(topic int) error) {
	c.response.Topics = make([]kmsg.OffsetCommitResponseTopic, len(c.request.Topics))
	for t, topic := range c.request.Topics {
		answer := &c.response.Topics[t]
		answer.Topic, answer.TopicID = topic.Topic, topic.TopicID
		answer.Partitions = make([]kmsg.OffsetCommitResponseTopicPartition, len(topic.Partitions))
		for i, partition := range topic.Partitions {
			answer.Partitions[i].Partition = partition.Partition
			answer.Partitions[i].ErrorCode = codeOf(of(t))
		}
	}
}

// sortOut gives an error to the offsets that cannot be committed, and lists the rest.
func (h *Handlers) sortOut(conn *protocol.Conn, c *commitCall) {
	snapshot := h.Catalog.Snapshot()
	found := make([]*catalog.Topic, len(c.request.Topics))
	errs := make([]error, len(c.request.Topics))
	for t, topic := range c.request.Topics {
		var name string
		name, errs[t] = h.offsetTopic(conn, snapshot, auth.Read, c.request.Version >= offsetsWithTopicIDs, topic.Topic, topic.TopicID)
		if errs[t] == nil {
			found[t], errs[t] = findTopic(snapshot, name)
			c.request.Topics[t].Topic = name // for the audit log: v10 has only the id
		}
	}
	c.answer(func(t int) error { return errs[t] })
	for t, topic := range found {
		if topic == nil {
			continue
		}
		for i := range c.request.Topics[t].Partitions {
			row := &c.response.Topics[t].Partitions[i]
			if !topic.HasPartition(row.Partition) {
				row.ErrorCode = kerr.UnknownTopicOrPartition.Code
				continue
			}
			c.offsets = append(c.offsets, commitOffset(topic, &c.request.Topics[t].Partitions[i]))
			c.rows = append(c.rows, row)
		}
	}
}

func commitOffset(topic *catalog.Topic, p *kmsg.OffsetCommitRequestTopicPartition) coordinator.CommitOffset {
	return coordinator.CommitOffset{
		Partition: offset.Partition{Topic: topic.Name, Partition: p.Partition},
		TopicID:   topic.ID, Offset: p.Offset, LeaderEpoch: p.LeaderEpoch, Metadata: textOf(p.Metadata),
		CommitTime: cmp.Or(p.Timestamp, 1), // the coordinator's 0 means now
	}
}

func (h *Handlers) commit(ctx context.Context, r *protocol.Request, c *commitCall) error {
	h.awaitCoordinator(ctx, r, c.request.Group)
	results, err := h.Groups.Commit(ctx, c.request.Group, coordinator.CommitRequest{
		Identity:     group.Identity{MemberID: c.request.MemberID, InstanceID: c.request.InstanceID, Generation: c.request.Generation},
		Offsets:      c.offsets,
		Retention:    retention(c.request.RetentionTimeMillis),
		ClassicOnly:  c.request.Version < commitWithEpochs,
		RequireGroup: c.request.Version >= offsetsWithTopicIDs,
		Abandoned:    abandoned(ctx, r),
	})
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	for i, row := range c.rows {
		row.ErrorCode = codeOf(errorAt(results, i, err))
	}
	return nil
}

// abandoned asks the socket first: once the server has closed it, only ctx tells.
func abandoned(ctx context.Context, r *protocol.Request) func() bool {
	return func() bool { return r.ClientGone() || ctx.Err() != nil }
}

// retention converts a client's requested retention, which is negative for none. A value that
// overflows becomes the longest duration. 0 becomes the shortest, because the coordinator's 0 means
// none.
func retention(milliseconds int64) time.Duration {
	return cmp.Or(saturate.Duration(max(milliseconds, -1), time.Millisecond), time.Nanosecond)
}
