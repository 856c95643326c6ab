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
	"time"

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
	listing := producerListing{budget: budget, now: h.ExpiryClock(), copying: make(chan struct{}, 1)}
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
			queries = append(queries, listing.query(topic, row))
		}
	}
	h.asLeader(ctx, r, queries)
	return response, ctx.Err()
}

// producerListing lists the producers of one request's partitions.
type producerListing struct {
	budget *responseBudget
	now    time.Time // by the clock of expiry
	// copying lets only one partition's producers be in memory before they are charged to the budget.
	// It is a channel, because its holder may wait for memory.
	copying chan struct{}
}

func (l *producerListing) query(topic *catalog.Topic, row *kmsg.DescribeProducersResponseTopicPartition) leaderQuery {
	var producers []storage.ProducerState
	return leaderQuery{
		topic: topic,
		index: row.Partition,
		answer: func(ctx context.Context, p *storage.Partition) (err error) {
			producers, err = l.copyProducers(ctx, p)
			return err
		},
		reply: func(err error) {
			row.ErrorCode = codeOf(err)
			if err == nil {
				addActiveProducers(row, producers, l.now.Add(-topic.Effective.ProducerExpiry).UnixMilli())
			}
			producers = nil // The query outlives its reply.
		},
	}
}

func (l *producerListing) copyProducers(ctx context.Context, p *storage.Partition) ([]storage.ProducerState, error) {
	l.copying <- struct{}{}
	defer func() { <-l.copying }()
	if err := l.budget.left(); err != nil {
		return nil, err
	}
	producers := p.Producers()
	return producers, l.budget.take(ctx, rowBytes*len(producers))
}

// addActiveProducers omits expired producers. The log drops them at its next checkpoint, which an idle
// partition never reaches.
func addActiveProducers(row *kmsg.DescribeProducersResponseTopicPartition, producers []storage.ProducerState, expiredAt int64) {
	for _, known := range producers {
		if known.LastSeen <= expiredAt && known.TransactionStart < 0 {
			continue
		}
		row.ActiveProducers = append(row.ActiveProducers, kmsg.DescribeProducersResponseTopicPartitionActiveProducer{
			ProducerID: known.ID, ProducerEpoch: int32(known.Epoch), LastSequence: known.LastSequence, LastTimestamp: known.LastSeen,
			CoordinatorEpoch: known.CoordinatorEpoch, CurrentTxnStartOffset: known.TransactionStart,
		})
	}
}
