package api

// AlterPartitionReassignments, key 45, v0-v1 (KIP-455, KIP-860).
//
// The first broker of the replica list becomes the leader, and keeps the partition until it stops
// or fails. The other brokers are only listed as replicas. A null list cancels a reassignment in
// progress, and the partition stays where it is.
//
// If v1 forbids a change of the replication factor, a list with
// another length than the one in Metadata gets INVALID_REPLICATION_FACTOR.
//
// Deviations:
//   - No records are copied, and the leader changes without an election.
//   - Canceling a reassignment does not restore the previous replica list.

import (
	"cmp"
	"context"
	"errors"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/metastore"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// reassignment is one partition of a request.
type reassignment struct {
	key      assignment.Key
	to       int32
	replicas []int32 // nil cancels a move
	err      error
}

func (h *Handlers) alterPartitionReassignments(
	ctx context.Context, r *protocol.Request, request *kmsg.AlterPartitionAssignmentsRequest,
) (kmsg.Response, error) {
	response := responseTo[*kmsg.AlterPartitionAssignmentsResponse](request)
	var refused error
	if !h.mayCluster(r.Conn, auth.Alter) {
		refused = kerr.ClusterAuthorizationFailed
		response.ErrorCode, response.ErrorMessage = plainly(refused)
	} else {
		response.AllowReplicationFactorChange = request.AllowReplicationFactorChange
	}
	snapshot := h.Catalog.Snapshot()
	var all []*reassignment
	for _, asked := range request.Topics {
		for i := range asked.Partitions {
			one := &reassignment{replicas: asked.Partitions[i].Replicas, err: refused}
			if refused == nil {
				one.key, one.to, one.err = h.checkReassignment(snapshot, asked.Topic, &asked.Partitions[i], request.AllowReplicationFactorChange)
			}
			all = append(all, one)
		}
	}
	h.reassign(ctx, deadlineOf(r, request.TimeoutMillis), all)
	for _, asked := range request.Topics {
		topic := kmsg.NewAlterPartitionAssignmentsResponseTopic()
		topic.Topic = asked.Topic
		for _, partition := range asked.Partitions {
			row := kmsg.NewAlterPartitionAssignmentsResponseTopicPartition()
			row.Partition = partition.Partition
			row.ErrorCode, row.ErrorMessage = h.refusalOf(ctx, "topic "+asked.Topic, all[0].err)
			topic.Partitions = append(topic.Partitions, row)
			all = all[1:]
		}
		response.Topics = append(response.Topics, topic)
	}
	return response, ctx.Err()
}

// checkReassignment finds the partition and its new leader.
func (h *Handlers) checkReassignment(
	snapshot *catalog.Snapshot, name string, wanted *kmsg.AlterPartitionAssignmentsRequestTopicPartition, allowFactorChange bool,
) (key assignment.Key, to int32, err error) {
	topic, err := FindPartition(snapshot, name, wanted.Partition)
	if err != nil {
		return key, NoBroker, err
	}
	key = assignment.Key{Topic: topic.ID, Partition: wanted.Partition}
	if wanted.Replicas == nil {
		led := h.Cluster.Leader(topic, wanted.Partition)
		if !led.moves() {
			return key, NoBroker, kerr.NoReassignmentInProgress
		}
		return key, led.Leader, nil
	}
	if err := h.checkReplicas(wanted.Replicas); err != nil {
		return key, NoBroker, err
	}
	if factor := replicaCount(topic, wanted.Partition, len(h.Cluster.Brokers())); !allowFactorChange && len(wanted.Replicas) != factor {
		return key, NoBroker, refuse(kerr.InvalidReplicationFactor, "The replication factor is changed from %d to %d", factor, len(wanted.Replicas))
	}
	return key, wanted.Replicas[0], nil
}

// reassign applies all valid reassignments, as one change.
func (h *Handlers) reassign(ctx context.Context, client requestDeadline, all []*reassignment) {
	leaders := map[assignment.Key]int32{}
	var lists []metastore.ReplicaList
	for _, one := range all {
		if one.err != nil {
			continue
		}
		leaders[one.key] = one.to
		if one.replicas != nil {
			lists = append(lists, metastore.ReplicaList{Topic: one.key.Topic, Partition: one.key.Partition, Replicas: one.replicas})
		}
	}
	if len(leaders) == 0 {
		return
	}
	var failed error
	late := client.change(ctx, func(ctx context.Context) {
		// Lists that are still being written need their leaders too. Assign begins even if ctx has ended.
		failed = timely(ctx, h.Topics.SetReplicas(ctx, lists))
		if failed == nil || errors.Is(failed, assignment.ErrUncertain) {
			failed = cmp.Or(h.ActiveController.Assign(ctx, leaders), failed)
		}
	})
	for _, one := range all {
		one.err = cmp.Or(one.err, late, failed)
	}
}
