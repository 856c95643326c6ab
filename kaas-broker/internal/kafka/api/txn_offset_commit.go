package api

// TxnOffsetCommit, key 28, v0-v6 (KIP-447: the consumer's membership is checked from v3; KIP-890:
// TRANSACTION_ABORTABLE from v4; v5 adds the group; KIP-1319: topic ids, GROUP_ID_NOT_FOUND and
// STALE_MEMBER_EPOCH from v6).
//
// The offsets take effect when the transaction commits. A producer's first offsets are accepted
// only if the transaction coordinator confirms that the transaction is open and includes the group,
// or in v5 once it has durably added the group. The response is sent once the offsets are durably
// staged.
//
// Deviations:
//   - A request whose connection has closed lowers no offset, as in OffsetCommit. Below v5 it stages
//     nothing.
//   - A request that may have been overtaken by its retry gets COORDINATOR_LOAD_IN_PROGRESS, and is
//     served if its connection repeats it, as in EndTxn.
//   - Results are in request order (Kafka: errors first), and a repeated partition gets a result
//     each time.
//   - The group itself must be part of the transaction (Kafka: any group in the same partition of
//     __consumer_offsets).

import (
	"context"
	"errors"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-coordinator/group"
	"github.com/kaas-rs/kaas/kaas-coordinator/offset"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// The versions of TxnOffsetCommit from which on something changes.
const (
	stageKnowsLoading   = 2
	stageWithMembership = 3
	stageByID           = 6
)

func (h *Handlers) txnOffsetCommit(ctx context.Context, r *protocol.Request, request *kmsg.TxnOffsetCommitRequest) (kmsg.Response, error) {
	response := responseTo[*kmsg.TxnOffsetCommitResponse](request)
	refused := h.mayTransact(r.Conn, auth.Write, request.TransactionalID)
	if refused == nil {
		refused = h.mayGroup(r.Conn, auth.Read, request.Group)
	}
	offsets, rows := h.stageable(r.Conn, request, response, refused)
	if len(offsets) == 0 {
		return response, ctx.Err()
	}
	results, err := h.stage(withConnection(ctx, r), request.Group, admissionOf(request.Version, stageV2), coordinator.StageRequest{
		TransactionalID: request.TransactionalID,
		Producer:        coordinator.Producer{ID: request.ProducerID, Epoch: request.ProducerEpoch},
		Identity:        stagingMember(request),
		Offsets:         offsets,
		ExactErrors:     request.Version >= stageByID,
		Abandoned:       abandoned(ctx, r),
	})
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	for i, row := range rows {
		one := errorAt(results, i, err)
		if request.Version < stageKnowsLoading && errors.Is(one, coordinator.ErrLoading) {
			one = kerr.CoordinatorNotAvailable
		}
		row.ErrorCode = codeOf(one)
	}
	return response, nil
}

// stage stages offsets once their group is part of the transaction.
func (h *Handlers) stage(ctx context.Context, groupID string, how admission, r coordinator.StageRequest) ([]error, error) {
	r.AddGroup = how == admitAdded
	results, err := h.Transactions.StageOffsets(ctx, groupID, r)
	return results, how.abortable(err)
}

func stagingMember(request *kmsg.TxnOffsetCommitRequest) group.Identity {
	if request.Version < stageWithMembership {
		return group.Identity{Generation: -1}
	}
	return group.Identity{MemberID: request.MemberID, InstanceID: request.InstanceID, Generation: request.Generation}
}

// stageable answers what cannot be staged, all of it if the request is refused, and lists the rest
// with the rows to be filled in.
func (h *Handlers) stageable(
	conn *protocol.Conn, request *kmsg.TxnOffsetCommitRequest, response *kmsg.TxnOffsetCommitResponse, refused error,
) (offsets []coordinator.CommitOffset, rows []*kmsg.TxnOffsetCommitResponseTopicPartition) {
	snapshot := h.Catalog.Snapshot()
	response.Topics = make([]kmsg.TxnOffsetCommitResponseTopic, len(request.Topics))
	for t, wanted := range request.Topics {
		var topic *catalog.Topic
		name, err := h.offsetTopic(conn, snapshot, auth.Read, request.Version >= stageByID, wanted.Topic, wanted.TopicID)
		if err == nil {
			topic, err = findTopic(snapshot, name)
		}
		if refused != nil {
			err = refused
		}
		response.Topics[t].Topic, response.Topics[t].TopicID = wanted.Topic, wanted.TopicID
		response.Topics[t].Partitions = make([]kmsg.TxnOffsetCommitResponseTopicPartition, len(wanted.Partitions))
		for i, p := range wanted.Partitions {
			row := &response.Topics[t].Partitions[i]
			row.Partition = p.Partition
			switch {
			case err != nil:
				row.ErrorCode = codeOf(err)
			case !topic.HasPartition(p.Partition):
				row.ErrorCode = kerr.UnknownTopicOrPartition.Code
			default:
				offsets = append(offsets, coordinator.CommitOffset{
					Partition: offset.Partition{Topic: topic.Name, Partition: p.Partition},
					TopicID:   topic.ID, Offset: p.Offset, LeaderEpoch: p.LeaderEpoch, Metadata: textOf(p.Metadata), CommitTime: -1,
				})
				rows = append(rows, row)
			}
		}
	}
	return offsets, rows
}
