package push

import (
	"cmp"
	"context"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
)

// view says how much of a log a request for offsets sees.
type view int

const (
	committed  view = iota // up to the last stable offset
	replicated             // up to the high watermark
	appended               // also what the leader has not replicated yet
	views
)

// The special timestamps of ListOffsets.
const (
	latest   = -1
	earliest = -2
)

const (
	readCommitted = 1
	// debuggingConsumer is the replica id for which Kafka lists the log end offset. It needs no
	// ACL.
	debuggingConsumer = -2
	// fetchWaitMillis is for remote records. A partition only fetches what it knows to exist.
	fetchWaitMillis      = 500
	requestTimeoutMillis = 15_000
	// maxMarkers keeps a request short, because a broker appends each marker separately.
	maxMarkers = 100
	// producerEpoch is fixed. A higher epoch would restart the sequence, and the target could no
	// longer tell whether a batch follows the previous command's last one.
	producerEpoch = 0
)

func (v view) sendListOffsets(ctx context.Context, broker *kgo.Broker, b bundle[int64, int64]) error {
	request := kmsg.NewPtrListOffsetsRequest()
	request.TimeoutMillis = requestTimeoutMillis
	switch v {
	case committed:
		request.IsolationLevel = readCommitted
	case appended:
		request.ReplicaID = debuggingConsumer
	default:
	}
	request.Topics = requestTopics(b, func(t topicRef, partitions []kmsg.ListOffsetsRequestTopicPartition) kmsg.ListOffsetsRequestTopic {
		return kmsg.ListOffsetsRequestTopic{Topic: t.name, Partitions: partitions}
	}, func(partition int32, timestamp int64) kmsg.ListOffsetsRequestTopicPartition {
		return kmsg.ListOffsetsRequestTopicPartition{Partition: partition, CurrentLeaderEpoch: -1, Timestamp: timestamp}
	})
	response, err := request.RequestWith(ctx, broker)
	if err != nil {
		return err
	}
	for _, t := range response.Topics {
		for _, p := range t.Partitions {
			b.set(topicRef{name: t.Topic}, p.Partition, p.Offset, kerr.ErrorForCode(p.ErrorCode))
		}
	}
	return nil
}

type fetchQuery struct {
	offset int64
	bytes  int32
}

func sendFetch(ctx context.Context, broker *kgo.Broker, b bundle[fetchQuery, *kmsg.FetchResponseTopicPartition]) error {
	request := kmsg.NewPtrFetchRequest()
	request.IsolationLevel, request.MinBytes, request.MaxWaitMillis, request.MaxBytes = readCommitted, 1, fetchWaitMillis, 0
	request.Topics = requestTopics(b, func(t topicRef, partitions []kmsg.FetchRequestTopicPartition) kmsg.FetchRequestTopic {
		return kmsg.FetchRequestTopic{Topic: t.name, TopicID: t.id, Partitions: partitions}
	}, func(partition int32, q fetchQuery) kmsg.FetchRequestTopicPartition {
		p := kmsg.NewFetchRequestTopicPartition()
		p.Partition, p.FetchOffset, p.PartitionMaxBytes = partition, q.offset, q.bytes
		request.MaxBytes = min(request.MaxBytes+q.bytes, 2*copyBudget)
		return p
	})
	response, err := request.RequestWith(ctx, broker)
	if err != nil {
		return err
	}
	for _, t := range response.Topics {
		for _, p := range t.Partitions {
			b.set(topicRef{t.Topic, t.TopicID}, p.Partition, &p, kerr.ErrorForCode(p.ErrorCode))
		}
	}
	return kerr.ErrorForCode(response.ErrorCode)
}

// sendProduce answers each batch with its base offset.
func sendProduce(ctx context.Context, broker *kgo.Broker, b bundle[[]byte, int64]) error {
	request := kmsg.NewPtrProduceRequest()
	request.Acks, request.TimeoutMillis = -1, requestTimeoutMillis
	request.Topics = requestTopics(b, func(t topicRef, partitions []kmsg.ProduceRequestTopicPartition) kmsg.ProduceRequestTopic {
		return kmsg.ProduceRequestTopic{Topic: t.name, TopicID: t.id, Partitions: partitions}
	}, func(partition int32, batch []byte) kmsg.ProduceRequestTopicPartition {
		return kmsg.ProduceRequestTopicPartition{Partition: partition, Records: batch}
	})
	response, err := request.RequestWith(ctx, broker)
	if err != nil {
		return err
	}
	for _, t := range response.Topics {
		for _, p := range t.Partitions {
			b.set(topicRef{t.Topic, t.TopicID}, p.Partition, p.BaseOffset, admin.WithMessage(kerr.ErrorForCode(p.ErrorCode), text(p.ErrorMessage)))
		}
	}
	return nil
}

type markerQuery struct {
	producerID       int64
	coordinatorEpoch int32
	count            int
}

// slowMarkers makes the client wait longer than Kafka does for the replicas. Without the
// response, the outcome would be unknown.
type slowMarkers struct{ *kmsg.WriteTxnMarkersRequest }

func (slowMarkers) Timeout() int32 { return 2 * requestTimeoutMillis }

func (slowMarkers) SetTimeout(int32) {}

// sendMarkers writes abort markers. Kafka has one error code for all markers of a partition, so a
// success proves nothing: only the log end does.
func sendMarkers(ctx context.Context, broker *kgo.Broker, b bundle[markerQuery, struct{}]) error {
	request := kmsg.NewPtrWriteTxnMarkersRequest()
	for _, c := range b.calls {
		for range c.query.count {
			request.Markers = append(request.Markers, c.query.marker(c.log.name, c.log.partition))
		}
		c.err = nil
	}
	answer, err := broker.Request(ctx, slowMarkers{request})
	response, is := answer.(*kmsg.WriteTxnMarkersResponse)
	if err != nil || !is {
		return cmp.Or(err, admin.ErrNoAnswer)
	}
	for _, m := range response.Markers {
		for _, t := range m.Topics {
			for _, p := range t.Partitions {
				if p.ErrorCode != 0 {
					b.set(topicRef{name: t.Topic}, p.Partition, struct{}{}, kerr.ErrorForCode(p.ErrorCode))
				}
			}
		}
	}
	return nil
}

func (q markerQuery) marker(topic string, partition int32) kmsg.WriteTxnMarkersRequestMarker {
	return kmsg.WriteTxnMarkersRequestMarker{
		ProducerID: q.producerID, ProducerEpoch: producerEpoch, CoordinatorEpoch: q.coordinatorEpoch,
		Topics: []kmsg.WriteTxnMarkersRequestMarkerTopic{{Topic: topic, Partitions: []int32{partition}}},
	}
}

// unknownSequence means that a partition has no state of the producer, and accepts any sequence.
const unknownSequence = -1

// sendDescribeProducers answers each producer id with its next sequence.
func sendDescribeProducers(ctx context.Context, broker *kgo.Broker, b bundle[int64, int32]) error {
	request := kmsg.NewPtrDescribeProducersRequest()
	request.Topics = requestTopics(b, func(t topicRef, partitions []int32) kmsg.DescribeProducersRequestTopic {
		return kmsg.DescribeProducersRequestTopic{Topic: t.name, Partitions: partitions}
	}, func(partition int32, _ int64) int32 { return partition })
	response, err := request.RequestWith(ctx, broker)
	if err != nil {
		return err
	}
	producerID := b.calls[0].query
	for _, t := range response.Topics {
		for _, p := range t.Partitions {
			next := int32(unknownSequence)
			for _, producer := range p.ActiveProducers {
				if producer.ProducerID == producerID {
					next = addSequence(producer.LastSequence, 1)
				}
			}
			b.set(topicRef{name: t.Topic}, p.Partition, next, kerr.ErrorForCode(p.ErrorCode))
		}
	}
	return nil
}

// addSequence wraps around to 0, as Kafka's sequences do.
func addSequence(sequence, count int32) int32 { return (sequence + count) & (1<<31 - 1) }

// absentTopic is no legal name. A request for it shows what the ACLs allow, and changes nothing.
const absentTopic = "(kaas mirror push)"

// mayWriteMarkers asks a broker, because the ACL that markers need depends on its version.
func (c *cluster) mayWriteMarkers(ctx context.Context, broker int32) (bool, error) {
	if offered, err := c.offers(ctx, kmsg.WriteTxnMarkers); !offered {
		return false, err
	}
	request := kmsg.NewPtrWriteTxnMarkersRequest()
	request.Markers = append(request.Markers, markerQuery{}.marker(absentTopic, 0))
	response, err := request.RequestWith(ctx, c.raw.Broker(int(broker)))
	if err != nil {
		return false, c.explain(err, "")
	}
	for _, m := range response.Markers {
		for _, t := range m.Topics {
			for _, p := range t.Partitions {
				err = cmp.Or(err, kerr.ErrorForCode(p.ErrorCode))
			}
		}
	}
	return !isDenied(err), nil
}

func (c *cluster) offers(ctx context.Context, key kmsg.Key) (bool, error) {
	response, err := kmsg.NewPtrApiVersionsRequest().RequestWith(ctx, c.raw)
	if err != nil {
		return false, c.explain(err, "")
	}
	for _, api := range response.ApiKeys {
		if api.ApiKey == key.Int16() {
			return true, nil
		}
	}
	return false, nil
}
