package clients

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/segmentio/kafka-go"
	"github.com/segmentio/kafka-go/protocol"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
)

// A Transport is a pool of connections. Producers that share one get their requests refused, and
// commit if the application repeats them. With a Transport each, they are hardly ever refused.
func TestKafkaGoTransactions(t *testing.T) {
	testtier.Nightly(t)
	const producers, transactions = 4, 40
	for name, shared := range map[string]bool{"own Transport": false, "shared Transport": true} {
		t.Run(name, func(t *testing.T) {
			broker := harness.Start(t, harness.Options{})
			transport := &kafka.Transport{}
			var all []*kafkaGoProducer
			for i := range producers {
				if !shared {
					transport = &kafka.Transport{}
				}
				t.Cleanup(transport.CloseIdleConnections)
				client := &kafka.Client{Addr: kafka.TCP(broker.Bootstrap()), Timeout: time.Minute, Transport: transport}
				p := &kafkaGoProducer{client: client, name: fmt.Sprint(uniqueName(t), "-", i)}
				createTopic(t, broker.Bootstrap(), p.name, 1)
				all = append(all, p)
			}
			var running sync.WaitGroup
			for _, p := range all {
				running.Go(func() {
					if err := p.run(t.Context(), transactions); err != nil {
						t.Errorf("%s: %v", p.name, err)
					}
				})
			}
			running.Wait()
			for _, p := range all {
				t.Logf("%s: %d refusals in %d transactions", p.name, p.refusals, transactions)
				if !shared && p.refusals > transactions/4 {
					t.Errorf("%s is refused too often", p.name)
				}
				for i, r := range franzCommitted(t, broker.Bootstrap(), p.name, transactions/2) {
					if want := strconv.Itoa(2 * (i + 1)); r.Value != want {
						t.Errorf("%s has committed record %s, want %s", p.name, r.Value, want)
					}
				}
				harness.Eventually(t, time.Minute, func() error {
					if offset := committedOffset(t, broker.Bootstrap(), p.name, p.name); offset != transactions {
						return fmt.Errorf("%s has committed offset %d", p.name, offset)
					}
					return nil
				})
			}
		})
	}
}

// kafkaGoProducer has one name for its transactional id, its topic and its group.
type kafkaGoProducer struct {
	client   *kafka.Client
	name     string
	session  kafka.ProducerSession
	refusals int // of TxnOffsetCommit and EndTxn
}

// run aborts the odd transactions, and commits the even ones. Each has its number as record and offset.
func (p *kafkaGoProducer) run(ctx context.Context, transactions int) error {
	if _, err := repeatRefused(ctx, p.register); err != nil {
		return err
	}
	for number := 1; number <= transactions; number++ {
		if _, err := repeatRefused(ctx, p.add); err != nil {
			return err
		}
		if err := p.produce(ctx, number); err != nil {
			return err
		}
		stage := func(ctx context.Context) error { return p.stage(ctx, number) }
		end := func(ctx context.Context) error { return p.end(ctx, number%2 == 0) }
		for _, request := range []func(context.Context) error{stage, end} {
			refusals, err := repeatRefused(ctx, request)
			if err != nil {
				return err
			}
			p.refusals += refusals
		}
	}
	return nil
}

// repeatRefused does what kafka-go leaves to the application.
func repeatRefused(ctx context.Context, request func(context.Context) error) (refusals int, err error) {
	const attempts = 1000
	for ; refusals < attempts; refusals++ {
		err = request(ctx)
		if !errors.Is(err, kafka.ConcurrentTransactions) && !errors.Is(err, kafka.GroupLoadInProgress) {
			break
		}
	}
	return refusals, err
}

func (p *kafkaGoProducer) register(ctx context.Context) error {
	response, err := p.client.InitProducerID(ctx, &kafka.InitProducerIDRequest{
		TransactionalID: p.name, TransactionTimeoutMs: 120_000, ProducerID: -1, ProducerEpoch: -1,
	})
	if err != nil {
		return err
	}
	p.session = *response.Producer
	return response.Error
}

func (p *kafkaGoProducer) add(ctx context.Context) error {
	partitions, err := p.client.AddPartitionsToTxn(ctx, &kafka.AddPartitionsToTxnRequest{
		TransactionalID: p.name, ProducerID: p.session.ProducerID, ProducerEpoch: p.session.ProducerEpoch,
		Topics: map[string][]kafka.AddPartitionToTxn{p.name: {{Partition: 0}}},
	})
	if err != nil {
		return err
	}
	group, err := p.client.AddOffsetsToTxn(ctx, &kafka.AddOffsetsToTxnRequest{
		TransactionalID: p.name, ProducerID: p.session.ProducerID, ProducerEpoch: p.session.ProducerEpoch, GroupID: p.name,
	})
	if err != nil {
		return err
	}
	return cmp.Or(partitions.Topics[p.name][0].Error, group.Error)
}

// produce builds the batch itself, because those of kafka-go name no producer.
func (p *kafkaGoProducer) produce(ctx context.Context, number int) error {
	builder := batch.NewBuilder()
	builder.Transactional = true
	builder.ProducerID = int64(p.session.ProducerID)
	builder.ProducerEpoch = int16(p.session.ProducerEpoch)
	builder.BaseSequence = int32(number - 1)
	builder.Add(time.Now().UnixMilli(), nil, []byte(strconv.Itoa(number)))
	records, err := builder.Build()
	if err != nil {
		return err
	}
	sized := append(binary.BigEndian.AppendUint32(nil, uint32(len(records))), records...)
	response, err := p.client.RawProduce(ctx, &kafka.RawProduceRequest{
		Topic: p.name, RequiredAcks: kafka.RequireAll, TransactionalID: p.name,
		RawRecords: protocol.RawRecordSet{Reader: bytes.NewReader(sized)},
	})
	if err != nil {
		return err
	}
	return response.Error
}

func (p *kafkaGoProducer) stage(ctx context.Context, offset int) error {
	response, err := p.client.TxnOffsetCommit(ctx, &kafka.TxnOffsetCommitRequest{
		TransactionalID: p.name, ProducerID: p.session.ProducerID, ProducerEpoch: p.session.ProducerEpoch, GroupID: p.name, GenerationID: -1,
		Topics: map[string][]kafka.TxnOffsetCommit{p.name: {{Offset: int64(offset)}}},
	})
	if err != nil {
		return err
	}
	return response.Topics[p.name][0].Error
}

func (p *kafkaGoProducer) end(ctx context.Context, commit bool) error {
	response, err := p.client.EndTxn(ctx, &kafka.EndTxnRequest{
		TransactionalID: p.name, ProducerID: p.session.ProducerID, ProducerEpoch: p.session.ProducerEpoch, Committed: commit,
	})
	if err != nil {
		return err
	}
	return response.Error
}
