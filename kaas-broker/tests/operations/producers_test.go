package operations

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/bothacks"
	"github.com/kaas-rs/kaas/kaas-broker/tests/operations/model"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
)

// producer keeps its id and its sequence numbers across steps, also when it writes to a clone.
type producer struct {
	transactionalID *string
	id              int64
	epoch           int16
	sequences       map[partitionID]int32
	secondProtocol  bool
}

type partitionID struct {
	topic [16]byte
	index int32
}

func (r *request) initProducer(c *client, to route, transactionalID *string) (*producer, error) {
	init := &kmsg.InitProducerIDRequest{Version: 4, TransactionalID: transactionalID, ProducerID: -1, ProducerEpoch: -1}
	if transactionalID != nil {
		init.TransactionTimeoutMillis = int32(model.TransactionTimeout(*transactionalID).Milliseconds())
	}
	response, err := ask[*kmsg.InitProducerIDResponse](c, to, init)
	if err != nil {
		return nil, err
	}
	return &producer{transactionalID: transactionalID, id: response.ProducerID, epoch: response.ProducerEpoch, sequences: map[partitionID]int32{}}, nil
}

func (r *request) produce() (_ string, err error) {
	if r.producers[r.Actor] == nil {
		if r.producers[r.Actor], err = r.initProducer(r.admin(), r.admin().anyBroker, nil); err != nil {
			return "", err
		}
	}
	return r.write(r.producers[r.Actor], r.Args[0], int32(r.Number(1)), r.Args[2], r.Args[3])
}

func (r *request) write(p *producer, topic string, partition int32, key, text string) (string, error) {
	at, value := partitionID{r.ids[topic], partition}, []byte(text)
	if text == model.Tombstone {
		value = nil
	}
	builder := batch.NewBuilder()
	builder.ProducerID, builder.ProducerEpoch, builder.BaseSequence = p.id, p.epoch, p.sequences[at]
	builder.Transactional = p.transactionalID != nil
	builder.Add(time.Now().UnixMilli(), []byte(key), value, batch.Header{Key: "h"})
	records, err := builder.Build()
	if err != nil {
		return "", err
	}
	produce := &kmsg.ProduceRequest{
		Version: 9, TransactionID: p.transactionalID, Acks: -1, TimeoutMillis: 30_000,
		Topics: []kmsg.ProduceRequestTopic{{Topic: topic, Partitions: []kmsg.ProduceRequestTopicPartition{{Partition: partition, Records: records}}}},
	}
	if p.transactionalID == nil {
		produce.Acks = bothacks.Of(int(p.sequences[at]))
	}
	if p.secondProtocol {
		produce.Version = 12
	}
	response, err := ask[*kmsg.ProduceResponse](r.client, r.admin().leader(topic, partition), produce)
	if err != nil {
		return "", err
	}
	p.sequences[at]++
	return fmt.Sprintf("offset %d.", response.Topics[0].Partitions[0].BaseOffset), nil
}

// send keeps the producer of the last transaction, unless that has been fenced or has expired.
func (r *request) send() (output string, err error) {
	id := r.Args[0]
	open := r.state.Transactions[id] != nil
	if p := r.producers["id "+id]; p != nil && (open || p.secondProtocol == r.Has("second-protocol")) {
		output, err = r.sendAs(p)
		outdated := errors.Is(err, kerr.ProducerFenced) || errors.Is(err, kerr.InvalidProducerEpoch) || errors.Is(err, kerr.InvalidProducerIDMapping)
		if open || !outdated {
			return output, err
		}
	}
	p, err := r.initProducer(r.client, r.coordinator(transactionKey, id), &id)
	if err != nil {
		return "", err
	}
	p.secondProtocol, r.producers["id "+id] = r.Has("second-protocol"), p
	return r.sendAs(p)
}

func (r *request) sendAs(p *producer) (string, error) {
	id, topic, partition := r.Args[0], r.Args[1], int32(r.Number(2))
	if !p.secondProtocol {
		if err := tell(r.client, r.coordinator(transactionKey, id), &kmsg.AddPartitionsToTxnRequest{
			Version: 3, TransactionalID: id, ProducerID: p.id, ProducerEpoch: p.epoch,
			Topics: []kmsg.AddPartitionsToTxnRequestTopic{{Topic: topic, Partitions: []int32{partition}}},
		}); err != nil {
			return "", err
		}
	}
	return r.write(p, topic, partition, r.Args[3], r.Args[4])
}

func (r *request) stage() (string, error) {
	id, group, p := r.Args[0], r.Args[1], r.producers["id "+r.Args[0]]
	commit := &kmsg.TxnOffsetCommitRequest{
		Version: 5, TransactionalID: id, Group: group, ProducerID: p.id, ProducerEpoch: p.epoch, Generation: -1,
		Topics: []kmsg.TxnOffsetCommitRequestTopic{{Topic: r.Args[2], Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{
			{Partition: int32(r.Number(3)), Offset: int64(r.Number(4)), LeaderEpoch: 0, Metadata: new("staged")},
		}}},
	}
	var err error
	if !p.secondProtocol {
		commit.Version, err = 3, tell(r.client, r.coordinator(transactionKey, id),
			&kmsg.AddOffsetsToTxnRequest{Version: 3, TransactionalID: id, ProducerID: p.id, ProducerEpoch: p.epoch, Group: group})
	}
	return "", cmp.Or(err, tell(r.client, r.coordinator(groupKey, group), commit))
}

func (r *request) end() (string, error) {
	id, p := r.Args[0], r.producers["id "+r.Args[0]]
	if p == nil {
		return "", errors.New("the transactional id has no producer")
	}
	end := &kmsg.EndTxnRequest{Version: 3, TransactionalID: id, ProducerID: p.id, ProducerEpoch: p.epoch, Commit: r.Args[1] == "commit"}
	if p.secondProtocol {
		end.Version = 5
	}
	response, err := ask[*kmsg.EndTxnResponse](r.client, r.coordinator(transactionKey, id), end)
	// A coordinator that has moved refuses the first protocol's request once, in case it is a late copy.
	if end.Version == 3 && errors.Is(err, kerr.ConcurrentTransactions) {
		response, err = ask[*kmsg.EndTxnResponse](r.client, r.coordinator(transactionKey, id), end)
	}
	if err == nil && end.Version == 5 {
		p.id, p.epoch = response.ProducerID, response.ProducerEpoch
		clear(p.sequences)
	}
	return "", err
}
