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
	var asked []*askedProducers
	var queries []leaderQuery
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
			partition := &askedProducers{topic: topic, row: row}
			asked = append(asked, partition)
			queries = append(queries, leaderQuery{topic: topic, index: index, answer: partition.keepLog, reply: partition.setError})
		}
	}
	h.asLeader(ctx, r, queries)
	// The producers are copied in the order of the request, so the budget goes to its first partitions,
	// and only one copy is in memory before it is charged.
	for _, partition := range asked {
		if partition.row.ErrorCode == 0 {
			partition.setError(h.producersOf(ctx, budget, partition))
		}
	}
	return response, ctx.Err()
}

// askedProducers is one partition of a request.
type askedProducers struct {
	topic *catalog.Topic
	row   *kmsg.DescribeProducersResponseTopicPartition
	log   *storage.Partition
}

func (a *askedProducers) keepLog(_ context.Context, p *storage.Partition) error {
	a.log = p
	return nil
}

func (a *askedProducers) setError(err error) { a.row.ErrorCode = codeOf(err) }

// producersOf fills in the producers of a partition whose claim has been checked.
func (h *Handlers) producersOf(ctx context.Context, budget *responseBudget, partition *askedProducers) error {
	if err := budget.left(); err != nil {
		return err
	}
	producers := partition.log.Producers()
	if err := partition.log.Err(); err != nil { // The leadership has ended since the check.
		return err
	}
	if err := budget.take(ctx, rowBytes*len(producers)); err != nil {
		return err
	}
	// The log drops expired producers at its next checkpoint, which an idle partition never reaches.
	expiredAt := h.ExpiryClock().Add(-partition.topic.Effective.ProducerExpiry).UnixMilli()
	row := partition.row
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
