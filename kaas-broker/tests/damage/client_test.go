package damage

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"reflect"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/rawconn"
)

// client sends single requests over one connection. A client library would hide errors behind its
// retries, and holds locks that stop virtual time.
type client struct{ conn *rawconn.Conn }

const (
	timeoutMillis = 5000
	attempts      = 10
	backoff       = 300 * time.Millisecond
)

var versions = kversion.V3_0_0() // the last ones with topic names and the first transaction protocol

// ask repeats a request while its error is retriable, and returns the response's first error.
func ask[R kmsg.Response](c *client, request kmsg.Request) (response R, err error) {
	err = retry(func() (done bool, err error) {
		answer, err := c.send(request)
		if err != nil {
			return true, err
		}
		response, err = answer.(R), firstError(reflect.ValueOf(answer))
		return !kerr.IsRetriable(err) && !errors.Is(err, kerr.ConcurrentTransactions), err
	})
	if err != nil {
		err = fmt.Errorf("%s: %w", kmsg.NameForKey(request.Key()), err)
	}
	return response, err
}

func (c *client) do(request kmsg.Request) error {
	_, err := ask[kmsg.Response](c, request)
	return err
}

func retry(attempt func() (done bool, err error)) error {
	for n := 1; ; n++ {
		if done, err := attempt(); done || n == attempts {
			return err
		}
		time.Sleep(backoff)
	}
}

func (c *client) send(request kmsg.Request) (kmsg.Response, error) {
	version, _ := versions.LookupMaxKeyVersion(request.Key())
	request.SetVersion(version)
	return c.conn.Call(request, time.Minute)
}

// firstError looks at the fields named ErrorCode, at any depth.
func firstError(v reflect.Value) (err error) {
	switch v = reflect.Indirect(v); {
	case v.Kind() == reflect.Struct:
		if code := v.FieldByName("ErrorCode"); code.IsValid() {
			err = kerr.ErrorForCode(int16(code.Int()))
		}
		for i := range v.NumField() {
			err = cmp.Or(err, firstError(v.Field(i)))
		}
	case v.Kind() == reflect.Slice && v.Type().Elem().Kind() == reflect.Struct:
		for i := range v.Len() {
			err = cmp.Or(err, firstError(v.Index(i)))
		}
	}
	return err
}

// producer is an idempotent or transactional producer of one topic. Each topic has one partition.
type producer struct {
	acks            int16 // 0 stands for all
	transactionalID *string
	id              int64
	epoch           int16
	sequence        int32
}

func (c *client) newProducer(transactionalID *string) (*producer, error) {
	response, err := ask[*kmsg.InitProducerIDResponse](c, &kmsg.InitProducerIDRequest{
		TransactionalID: transactionalID, TransactionTimeoutMillis: 15 * 60_000, ProducerID: -1, ProducerEpoch: -1,
	})
	if err != nil {
		return nil, err
	}
	return &producer{transactionalID: transactionalID, id: response.ProducerID, epoch: response.ProducerEpoch}, nil
}

// produce appends one record with a value of size bytes, and returns its offset.
func (c *client) produce(topic string, from *producer, key string, size int) (int64, error) {
	record := kmsg.Record{Key: []byte(key), Value: bytes.Repeat([]byte(key), size)[:size]}
	record.Length = int32(len(record.AppendTo(nil)) - 1) // a length of 0 takes one byte
	now := time.Now().UnixMilli()
	batch := kmsg.RecordBatch{
		Magic: 2, PartitionLeaderEpoch: -1, ProducerID: from.id, ProducerEpoch: from.epoch, FirstSequence: from.sequence,
		NumRecords: 1, FirstTimestamp: now, MaxTimestamp: now, Records: record.AppendTo(nil),
	}
	if from.transactionalID != nil {
		batch.Attributes = 1 << 4
	}
	const lengthAt, checksumAt = 8, 17 // each covers the bytes behind it
	encoded := batch.AppendTo(nil)
	binary.BigEndian.PutUint32(encoded[lengthAt:], uint32(len(encoded[lengthAt+4:])))
	binary.BigEndian.PutUint32(encoded[checksumAt:], crc32.Checksum(encoded[checksumAt+4:], crc32.MakeTable(crc32.Castagnoli)))
	response, err := ask[*kmsg.ProduceResponse](c, &kmsg.ProduceRequest{
		TransactionID: from.transactionalID, Acks: cmp.Or(from.acks, -1), TimeoutMillis: timeoutMillis,
		Topics: []kmsg.ProduceRequestTopic{{Topic: topic, Partitions: []kmsg.ProduceRequestTopicPartition{{Records: encoded}}}},
	})
	if err != nil {
		return 0, err
	}
	from.sequence++
	return response.Topics[0].Partitions[0].BaseOffset, nil
}

// Isolation levels and special timestamps on the wire.
const (
	readUncommitted int8 = 0
	readCommitted   int8 = 1

	latest   = -1
	earliest = -2
)

func (c *client) listOffset(topic string, timestamp int64, isolation int8) (int64, error) {
	response, err := ask[*kmsg.ListOffsetsResponse](c, &kmsg.ListOffsetsRequest{
		ReplicaID: -1, IsolationLevel: isolation, Topics: []kmsg.ListOffsetsRequestTopic{{
			Topic: topic, Partitions: []kmsg.ListOffsetsRequestTopicPartition{{CurrentLeaderEpoch: -1, Timestamp: timestamp}},
		}},
	})
	if err != nil {
		return 0, err
	}
	return response.Topics[0].Partitions[0].Offset, nil
}

// errServed means that a response has no error code, but the consumer cannot use its records.
var errServed = errors.New("the broker has served damage")

// consume reads a whole partition, and checks no CRC, like librdkafka by default. With a limit of one
// byte, each batch takes a Fetch of its own, and so a lookup in the index.
func (c *client) consume(topic string, isolation int8, limit int32) (records []*kgo.Record, err error) {
	start, startErr := c.listOffset(topic, earliest, isolation)
	if startErr != nil {
		return nil, startErr
	}
	end, err := c.listOffset(topic, latest, isolation)
	options := kgo.ProcessFetchPartitionOpts{Offset: start, DisableCRCValidation: true}
	if isolation == readCommitted {
		options.IsolationLevel = kgo.ReadCommitted()
	}
	for err == nil && options.Offset < end {
		wanted, request := kmsg.NewFetchRequestTopicPartition(), kmsg.NewPtrFetchRequest()
		wanted.FetchOffset, wanted.PartitionMaxBytes = options.Offset, limit
		request.IsolationLevel = isolation
		request.Topics = []kmsg.FetchRequestTopic{{Topic: topic, Partitions: []kmsg.FetchRequestTopicPartition{wanted}}}
		response, err := ask[*kmsg.FetchResponse](c, request)
		if err != nil {
			return nil, err
		}
		fetched, next := kgo.ProcessFetchPartition(options, &response.Topics[0].Partitions[0], kgo.DefaultDecompressor(), nil)
		if fetched.Err != nil {
			return nil, fmt.Errorf("%w: %w", errServed, fetched.Err)
		}
		if next <= options.Offset {
			return nil, fmt.Errorf("%w: the consumer is stuck at offset %d of %d", errServed, next, end)
		}
		records, options.Offset = append(records, fetched.Records...), next
	}
	return records, err
}

// transact begins a transaction with one record.
func (c *client) transact(topic string, p *producer, key string) error {
	err := c.do(&kmsg.AddPartitionsToTxnRequest{
		TransactionalID: *p.transactionalID, ProducerID: p.id, ProducerEpoch: p.epoch,
		Topics: []kmsg.AddPartitionsToTxnRequestTopic{{Topic: topic, Partitions: []int32{0}}},
	})
	if err == nil {
		_, err = c.produce(topic, p, key, recordSize)
	}
	return err
}

// end commits or aborts a transaction, and waits for its markers.
func (c *client) end(p *producer, commit bool) error {
	err := c.do(&kmsg.EndTxnRequest{TransactionalID: *p.transactionalID, ProducerID: p.id, ProducerEpoch: p.epoch, Commit: commit})
	if err != nil {
		return err
	}
	return retry(func() (bool, error) {
		state, err := c.transaction(*p.transactionalID)
		if err == nil && state.State != "CompleteCommit" && state.State != "CompleteAbort" {
			return false, fmt.Errorf("the transaction is %s", state.State)
		}
		return true, err
	})
}

func (c *client) transaction(id string) (state kmsg.DescribeTransactionsResponseTransactionState, err error) {
	response, err := ask[*kmsg.DescribeTransactionsResponse](c, &kmsg.DescribeTransactionsRequest{TransactionalIDs: []string{id}})
	if err != nil {
		return state, err
	}
	return response.TransactionStates[0], nil
}
