package api

// DescribeProducers, key 61, v0 (KIP-664).
//
// Lists each producer in a partition's producer state, with its open transaction. The coordinator
// epoch is -1 for a producer that has never used transactions. A producer without an open
// transaction is listed until it has been idle for producer.id.expiration.ms.
//
// Deviations:
//   - The last timestamp is the broker's time of the producer's last write (Kafka: the timestamp of
//     its last batch, which clients can choose).
//   - Producers are sorted by id, and coordinator epochs begin at 1.
//   - Partitions that do not fit into a response of 64 MiB get INVALID_REQUEST.

import (
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-protocol"
	"github.com/kaas-rs/kaas/kaas-storage"
)

func (h *Handlers) describeProducers(ctx context.Context, r *protocol.Request, request *kmsg.DescribeProducersRequest) (kmsg.Response, error) {
	response := responseTo[*kmsg.DescribeProducersResponse](request)
	snapshot := h.Catalog.Snapshot()
	budget := budgetFor(r)
	defer budget.fit()
	response.Topics = make([]kmsg.DescribeProducersResponseTopic, len(request.Topics))
	for t, wanted := range request.Topics {
		var topic *catalog.Topic
		err := catalog.ValidateName(wanted.Topic)
		if err == nil {
			topic, err = h.topicFor(r.Conn, snapshot, auth.Read, wanted.Topic)
		}
		answer := &response.Topics[t]
		answer.Topic = wanted.Topic
		answer.Partitions = make([]kmsg.DescribeProducersResponseTopicPartition, len(wanted.Partitions))
		for i, index := range wanted.Partitions {
			row := &answer.Partitions[i]
			row.Partition, row.ActiveProducers = index, []kmsg.DescribeProducersResponseTopicPartitionActiveProducer{}
			if err != nil {
				row.ErrorCode, row.ErrorMessage = plainly(err)
				continue
			}
			row.ErrorCode = codeOf(h.producersOf(ctx, r, budget, topic, row))
		}
	}
	return response, ctx.Err()
}

// producersOf fills in the producers of a partition.
func (h *Handlers) producersOf(
	ctx context.Context, r *protocol.Request, budget *responseBudget, topic *catalog.Topic, row *kmsg.DescribeProducersResponseTopicPartition,
) error {
	var producers []storage.ProducerState
	err := h.asLeader(ctx, r, topic, row.Partition, func(p *storage.Partition) error {
		if err := budget.left(); err != nil {
			return err
		}
		producers = p.Producers()
		return budget.take(ctx, rowBytes*len(producers))
	})
	if err != nil {
		return err
	}
	// The log drops expired producers at its next checkpoint, which an idle partition never reaches.
	expiredAt := h.ExpiryClock().Add(-topic.Effective.ProducerExpiry).UnixMilli()
	for _, known := range producers {
		if known.LastSeen <= expiredAt && known.TransactionStart < 0 {
			continue
		}
		row.ActiveProducers = append(row.ActiveProducers, kmsg.DescribeProducersResponseTopicPartitionActiveProducer{
			ProducerID: known.ID, ProducerEpoch: int32(known.Epoch), LastSequence: known.LastSequence, LastTimestamp: known.LastSeen,
			CoordinatorEpoch: known.CoordinatorEpoch, CurrentTxnStartOffset: known.TransactionStart,
		})
	}
	return nil
}
