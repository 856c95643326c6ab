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
	for m := range request.Markers {
		marker, answer := &request.Markers[m], &response.Markers[m]
		answer.ProducerID = marker.ProducerID
		answer.Topics = make([]kmsg.WriteTxnMarkersResponseMarkerTopic, len(marker.Topics))
		for t, wanted := range marker.Topics {
			answer.Topics[t].Topic = wanted.Topic
			var topic *catalog.Topic
			err := error(kerr.ClusterAuthorizationFailed)
			if allowed {
				topic, err = findTopic(snapshot, wanted.Topic)
			}
			answer.Topics[t].Partitions = h.markTopic(ctx, r, marker, topic, err, wanted.Partitions)
		}
	}
	return response, ctx.Err()
}

// markTopic writes a marker to partitions of one topic, once to each, and answers each mention.
// refused is why there is no topic.
func (h *Handlers) markTopic(
	ctx context.Context, r *protocol.Request, marker *kmsg.WriteTxnMarkersRequestMarker, topic *catalog.Topic, refused error, partitions []int32,
) []kmsg.WriteTxnMarkersResponseMarkerTopicPartition {
	rows := make([]kmsg.WriteTxnMarkersResponseMarkerTopicPartition, len(partitions))
	distinct := once(partitions)
	errs := make([]error, len(distinct))
	inParallel(len(distinct), func(i int) {
		errs[i] = refused
		if refused == nil {
			errs[i] = h.asLeader(ctx, r, topic, distinct[i], func(p *storage.Partition) error { return writeMarker(ctx, marker, p) })
		}
	})
	codes := make(map[int32]int16, len(distinct))
	for i, index := range distinct {
		codes[index] = codeOf(errs[i])
	}
	for i, index := range partitions {
		rows[i].Partition, rows[i].ErrorCode = index, codes[index]
	}
	return rows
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
