package main

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/rawconn"
)

// runProduceBare sends one prepared request again and again on each of eight connections, to show
// the broker without the client's work.
func runProduceBare(ctx context.Context, l *benchRun) error {
	const topic = "bare"
	if err := l.server.createTopic(ctx, topic, eight); err != nil {
		return err
	}
	batch := preparedBatch(l.values, batchBytes)
	count := int(l.settings.EightBytes / int64(len(batch)) / eight)
	return l.besideDisk(produceBare, l.probeLarge, func() (float64, error) {
		failures := make([]error, eight)
		began := time.Now()
		var connections sync.WaitGroup
		for i := range eight {
			connections.Go(func() { failures[i] = repeat(l.server.address, count, preparedProduce(topic, int32(i), batch)) })
		}
		connections.Wait()
		return megabytesPerSecond(int64(count*eight*len(batch)), time.Since(began)), errors.Join(failures...)
	})
}

// preparedBatch returns a batch that is as large as limit allows.
func preparedBatch(values payloads, limit int) []byte {
	var records []byte
	count := 0
	for ; len(records)+recordSize+32 < limit; count++ {
		records = appendRecord(records, count, values[count%len(values)])
	}
	return sealedBatch(records, count, 0)
}

func appendRecord(records []byte, offsetDelta int, value []byte) []byte {
	record := kmsg.NewRecord()
	record.OffsetDelta = int32(offsetDelta)
	record.Value = value
	body := record.AppendTo(nil)[1:] // without the length, which is still 0
	return append(binary.AppendVarint(records, int64(len(body))), body...)
}

// sealedBatch adds a header with the present time to records in a codec.
func sealedBatch(records []byte, count int, codec int16) []byte {
	batch := kmsg.NewRecordBatch()
	batch.PartitionLeaderEpoch = -1
	batch.Magic, batch.Attributes = 2, codec
	batch.LastOffsetDelta = int32(count - 1)
	batch.FirstTimestamp = time.Now().UnixMilli()
	batch.MaxTimestamp = batch.FirstTimestamp
	batch.ProducerID, batch.ProducerEpoch, batch.FirstSequence = -1, -1, -1
	batch.NumRecords = int32(count)
	batch.Records = records
	encoded := batch.AppendTo(nil)
	binary.BigEndian.PutUint32(encoded[8:], uint32(len(encoded)-batchPrefix))
	binary.BigEndian.PutUint32(encoded[17:], crc32.Checksum(encoded[21:], crc32.MakeTable(crc32.Castagnoli)))
	return encoded
}

// preparedProduce is a whole request with its size.
func preparedProduce(topic string, partition int32, batch []byte) []byte {
	return preparedRequest(topic, kmsg.ProduceRequestTopicPartition{Partition: partition, Records: batch})
}

func preparedRequest(topic string, partitions ...kmsg.ProduceRequestTopicPartition) []byte {
	request := kmsg.NewPtrProduceRequest()
	request.Version = produceVersion
	request.Acks = -1
	request.TimeoutMillis = int32(wireTimeout.Milliseconds())
	asked := kmsg.NewProduceRequestTopic()
	asked.Topic = topic
	asked.Partitions = partitions
	request.Topics = append(request.Topics, asked)
	return rawconn.Encode(request, "bench", 1)
}

// repeat sends so many requests on one connection, in turn, with at most inFlight unanswered.
func repeat(address string, count int, requests ...[]byte) error {
	w, err := dial(address)
	if err != nil {
		return err
	}
	defer w.close()
	window := make(chan struct{}, inFlight)
	answers := make(chan error, 1)
	go func() { answers <- w.readAnswers(count, window) }()
	for i := range count {
		window <- struct{}{}
		if _, err := w.socket.Write(requests[i%len(requests)]); err != nil {
			w.close() // ends the reader
			return errors.Join(err, <-answers)
		}
	}
	return <-answers
}

// readAnswers frees one place of the window for each answer, and all of them when it ends with an
// error.
func (w *wire) readAnswers(count int, window chan struct{}) error {
	for i := range count {
		if err := w.readProduced(); err != nil {
			w.close() // ends the writer
			for range count - i {
				select {
				case <-window:
				default:
				}
			}
			return err
		}
		<-window
	}
	return nil
}

// produce sends a prepared request and waits for its answer.
func (w *wire) produce(request []byte) error {
	_ = w.socket.SetWriteDeadline(time.Now().Add(wireTimeout)) // the write reports a closed connection
	if _, err := w.socket.Write(request); err != nil {
		return err
	}
	return w.readProduced()
}

func (w *wire) readProduced() error {
	frame, err := w.socket.Receive(wireTimeout)
	if err != nil {
		return err
	}
	response := &kmsg.ProduceResponse{Version: produceVersion}
	if _, err := rawconn.Decode(frame, response); err != nil {
		return err
	}
	if len(response.Topics) != 1 || len(response.Topics[0].Partitions) == 0 {
		return fmt.Errorf("produce: an answer about something else")
	}
	for _, partition := range response.Topics[0].Partitions {
		err = errors.Join(err, kerr.ErrorForCode(partition.ErrorCode))
	}
	return err
}
