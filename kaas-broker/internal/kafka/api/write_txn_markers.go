package api

// WriteTxnMarkers, key 27, v0-v2 (KIP-1228: the transaction version of a marker from v2).
//
// Ends a producer's transaction in the given partitions. The coordinator of kaas does not use this
// API. It serves an administrator's abort of a hanging transaction (kafka-transactions.sh abort,
// KIP-664), and needs CLUSTER_ACTION, or in v2 ALTER on the cluster. As in Kafka, a marker is
// written even without an open transaction. A marker of transaction version 2 ends only a
// transaction of a lower epoch. The response is sent once the markers are durable.
//
// Deviations:
//   - A mirror topic gets POLICY_VIOLATION until it is promoted.
//   - The offsets of transactions are not in __consumer_offsets, so no marker there ends them.
//   - A repeated partition gets a result each time.

import (
	"context"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-protocol"
	"github.com/kaas-rs/kaas/kaas-storage"
)

// markersWithVersion is the first version of WriteTxnMarkers that Kafka 3.7 does not have.
const markersWithVersion = 2

func (h *Handlers) writeTxnMarkers(ctx context.Context, r *protocol.Request, request *kmsg.WriteTxnMarkersRequest) (kmsg.Response, error) {
	response := responseTo[*kmsg.WriteTxnMarkersResponse](request)
	allowed := request.Version >= markersWithVersion && h.hasClusterACL(r.Conn, auth.Alter) || h.mayCluster(r.Conn, auth.ClusterAction)
	snapshot := h.Catalog.Snapshot()
	response.Markers = make([]kmsg.WriteTxnMarkersResponseMarker, len(request.Markers))
	for m := range request.Markers { // in order, because two markers may be for the same partition
		response.Markers[m] = h.markPartitions(ctx, r, snapshot, &request.Markers[m], allowed)
	}
	return response, ctx.Err()
}

// markPartitions writes a marker once to each of its partitions, and answers each mention.
func (h *Handlers) markPartitions(
	ctx context.Context, r *protocol.Request, snapshot *catalog.Snapshot, marker *kmsg.WriteTxnMarkersRequestMarker, allowed bool,
) kmsg.WriteTxnMarkersResponseMarker {
	write := func(ctx context.Context, p *storage.Partition) error { return writeMarker(ctx, marker, p) }
	outcomes := map[partitionName]*error{}
	var queries []leaderQuery
	for _, wanted := range marker.Topics {
		topic, err := findTopic(snapshot, wanted.Topic)
		if !allowed {
			err = kerr.ClusterAuthorizationFailed
		}
		for _, index := range wanted.Partitions {
			name := partitionName{wanted.Topic, index}
			if outcomes[name] != nil {
				continue
			}
			outcome := new(err)
			outcomes[name] = outcome
			if err == nil {
				queries = append(queries, leaderQuery{topic: topic, index: index, answer: write, reply: func(err error) { *outcome = err }})
			}
		}
	}
	h.asLeader(ctx, r, queries)

	answer := kmsg.WriteTxnMarkersResponseMarker{ProducerID: marker.ProducerID}
	answer.Topics = make([]kmsg.WriteTxnMarkersResponseMarkerTopic, len(marker.Topics))
	for t, wanted := range marker.Topics {
		rows := make([]kmsg.WriteTxnMarkersResponseMarkerTopicPartition, len(wanted.Partitions))
		for i, index := range wanted.Partitions {
			rows[i].Partition, rows[i].ErrorCode = index, codeOf(*outcomes[partitionName{wanted.Topic, index}])
		}
		answer.Topics[t].Topic, answer.Topics[t].Partitions = wanted.Topic, rows
	}
	return answer
}

func writeMarker(ctx context.Context, marker *kmsg.WriteTxnMarkersRequestMarker, p *storage.Partition) error {
	ticket, err := p.AppendMarker(storage.MarkerAppend{
		ProducerID: marker.ProducerID, Epoch: marker.ProducerEpoch, RaisesEpoch: marker.TransactionVersion >= 2,
		Marker: batch.Marker{Commit: marker.Committed, CoordinatorEpoch: marker.CoordinatorEpoch},
	})
	if err != nil {
		return err
	}
	return ticket.WaitDurable(ctx)
}
