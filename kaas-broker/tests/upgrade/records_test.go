package upgrade

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
)

// Isolation levels on the wire.
const (
	readUncommitted int8 = 0
	readCommitted   int8 = 1
)

// Special timestamps of ListOffsets.
const (
	latest        = -1
	earliest      = -2
	maxTimestamp  = -3
	earliestLocal = -4
)

// producer is the state that an idempotent or transactional producer has for its one partition.
type producer struct {
	TransactionalID *string `json:"transactionalId,omitempty"`
	ID              int64   `json:"id"`
	Epoch           int16   `json:"epoch"`
	Sequence        int32   `json:"sequence"` // of the next record
}

// batch is one record batch to produce. Each record is "key=value", or "key" for a tombstone.
type batch struct {
	to      partition
	from    *producer // nil: not idempotent
	at      time.Time
	codec   kgo.CompressionCodec
	records []string
}

func (c *client) newProducer(transactionalID *string) *producer {
	c.t.Helper()
	response := ask[*kmsg.InitProducerIDResponse](c, &kmsg.InitProducerIDRequest{
		TransactionalID: transactionalID, TransactionTimeoutMillis: 10 * 60_000, ProducerID: -1, ProducerEpoch: -1,
	})
	return &producer{TransactionalID: transactionalID, ID: response.ProducerID, Epoch: response.ProducerEpoch}
}

// produce returns the batch's base offset, and advances the producer's sequence.
func (c *client) produce(b batch) int64 {
	c.t.Helper()
	response := ask[*kmsg.ProduceResponse](c, c.produceRequest(b))
	if b.from != nil {
		b.from.Sequence += int32(len(b.records))
	}
	return response.Topics[0].Partitions[0].BaseOffset
}

func (c *client) produceRequest(b batch) *kmsg.ProduceRequest {
	c.t.Helper()
	request := &kmsg.ProduceRequest{Acks: -1, TimeoutMillis: timeoutMillis}
	count := int32(len(b.records))
	header := kmsg.RecordBatch{
		Magic: 2, PartitionLeaderEpoch: -1, ProducerID: -1, ProducerEpoch: -1, FirstSequence: -1, NumRecords: count, LastOffsetDelta: count - 1,
		FirstTimestamp: b.at.UnixMilli(), MaxTimestamp: b.at.UnixMilli() + int64(count) - 1, Records: encodeRecords(b.records),
	}
	if b.codec != kgo.NoCompression() {
		compressor, err := kgo.DefaultCompressor(b.codec)
		must.Succeed(c.t, err)
		compressed, codec := compressor.Compress(new(bytes.Buffer), header.Records)
		header.Records, header.Attributes = compressed, int16(codec)
	}
	if p := b.from; p != nil {
		header.ProducerID, header.ProducerEpoch, header.FirstSequence = p.ID, p.Epoch, p.Sequence
		if request.TransactionID = p.TransactionalID; p.TransactionalID != nil {
			header.Attributes |= 1 << 4
		}
	}
	const lengthAt, checksumAt = 8, 17 // each covers the bytes behind it
	encoded := header.AppendTo(nil)
	binary.BigEndian.PutUint32(encoded[lengthAt:], uint32(len(encoded[lengthAt+4:])))
	binary.BigEndian.PutUint32(encoded[checksumAt:], crc32.Checksum(encoded[checksumAt+4:], crc32.MakeTable(crc32.Castagnoli)))
	request.Topics = []kmsg.ProduceRequestTopic{{
		Topic: b.to.topic, Partitions: []kmsg.ProduceRequestTopicPartition{{Partition: b.to.index, Records: encoded}},
	}}
	return request
}

func encodeRecords(records []string) (encoded []byte) {
	for i, text := range records {
		key, value, _ := bytes.Cut([]byte(text), []byte("="))
		record := kmsg.Record{
			OffsetDelta: int32(i), TimestampDelta64: int64(i), Key: key, Value: value,
			Headers: []kmsg.Header{{Key: "source", Value: []byte("fixture")}},
		}
		record.Length = int32(len(record.AppendTo(nil)) - 1) // a length of 0 takes one byte
		encoded = record.AppendTo(encoded)
	}
	return encoded
}

// fetch reads a whole partition. With read_uncommitted that includes the transaction markers.
func (c *client) fetch(p partition, isolation int8) (records []*kgo.Record) {
	c.t.Helper()
	options := kgo.ProcessFetchPartitionOpts{KeepControlRecords: true, Offset: c.listOffset(p, earliest, isolation)}
	if isolation == readCommitted {
		options.KeepControlRecords, options.IsolationLevel = false, kgo.ReadCommitted()
	}
	for end := c.listOffset(p, latest, isolation); options.Offset < end; {
		wanted := kmsg.NewFetchRequestTopicPartition()
		wanted.Partition, wanted.FetchOffset, wanted.PartitionMaxBytes = p.index, options.Offset, 1<<20
		request := kmsg.NewPtrFetchRequest()
		request.IsolationLevel = isolation
		request.MinBytes, request.MaxWaitMillis = 1, timeoutMillis/2 // for a remote read
		request.Topics = []kmsg.FetchRequestTopic{{Topic: p.topic, TopicID: c.topic(p.topic).TopicID, Partitions: []kmsg.FetchRequestTopicPartition{wanted}}}
		response := ask[*kmsg.FetchResponse](c, request)
		fetched, next := kgo.ProcessFetchPartition(options, &response.Topics[0].Partitions[0], kgo.DefaultDecompressor(), nil)
		if fetched.Err != nil || next <= options.Offset {
			c.t.Fatalf("%s ends at %d, and cannot be read at %d: %v", p, end, options.Offset, fetched.Err)
		}
		records, options.Offset = append(records, fetched.Records...), next
	}
	return records
}

// committed are a partition's committed records in the form of batch.records.
func (c *client) committed(p partition) (records []string) {
	c.t.Helper()
	for _, r := range c.fetch(p, readCommitted) {
		if r.Value == nil {
			records = append(records, string(r.Key))
		} else {
			records = append(records, fmt.Sprintf("%s=%s", r.Key, r.Value))
		}
	}
	return records
}

func (c *client) listOffset(p partition, timestamp int64, isolation int8) int64 {
	c.t.Helper()
	return ask[*kmsg.ListOffsetsResponse](c, &kmsg.ListOffsetsRequest{
		ReplicaID: -1, IsolationLevel: isolation, Topics: []kmsg.ListOffsetsRequestTopic{{
			Topic: p.topic, Partitions: []kmsg.ListOffsetsRequestTopicPartition{{Partition: p.index, CurrentLeaderEpoch: -1, Timestamp: timestamp}},
		}},
	}).Topics[0].Partitions[0].Offset
}
