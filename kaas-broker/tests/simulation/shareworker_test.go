package simulation

import (
	"context"
	"encoding/binary"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
)

type acknowledgement = kmsg.ShareFetchRequestTopicPartitionAcknowledgementBatch

// shareWorker consumes one partition. It stays with a leader until that one fails a request, so it
// also asks leaders that have been replaced.
type shareWorker struct {
	*connection
	run       *run
	ledger    *shareLedger
	id        string
	partition int32
	leader    tenure
}

func (w *shareWorker) work(ctx context.Context) {
	for ; ctx.Err() == nil; time.Sleep(250 * time.Millisecond) {
		if w.findLeader() && w.dialTo(w.leader.address) {
			w.session(ctx)
			w.close()
		}
	}
}

func (w *shareWorker) findLeader() bool {
	if !w.dialTo(w.bootstrap[w.random.IntN(len(w.bootstrap))]) {
		return false
	}
	defer w.close()
	request := &kmsg.MetadataRequest{Version: 9, Topics: []kmsg.MetadataRequestTopic{{Topic: new(steady)}}}
	response, err := exchange[*kmsg.MetadataResponse](w.connection, request, time.Second)
	if err != nil {
		return false
	}
	// Metadata may predict a leader and its epoch, but the ledger needs the true ones.
	describe := kmsg.NewPtrDescribeTopicPartitionsRequest()
	describe.Topics = []kmsg.DescribeTopicPartitionsRequestTopic{{Topic: steady}}
	described, err := exchange[*kmsg.DescribeTopicPartitionsResponse](w.connection, describe, time.Second)
	if err != nil {
		return false
	}
	for _, row := range described.Topics[0].Partitions {
		for _, broker := range response.Brokers {
			if row.Partition == w.partition && row.LeaderID == broker.NodeID {
				w.leader = tenure{fmt.Sprintf("%s:%d", broker.Host, broker.Port), row.LeaderEpoch}
				return true
			}
		}
	}
	return false
}

// session fetches until something fails, or until the worker crashes with its records.
func (w *shareWorker) session(ctx context.Context) {
	// A late close of the last connection must not release this session's locks.
	member := fmt.Sprintf("%s-%x", w.id, w.random.Uint32())
	var held []delivery
	for epoch, ok := int32(0), true; ok && ctx.Err() == nil; epoch++ {
		held, ok = w.fetch(member, epoch, held)
		switch n := w.random.IntN(60); {
		case len(held) == 0:
		case n == 0:
			ok = false
		case n == 1:
			time.Sleep(randomDuration(w.random, shareLock/2, 2*shareLock))
		default:
			time.Sleep(randomDuration(w.random, 0, 200*time.Millisecond))
		}
	}
	for _, d := range held {
		w.ledger.unlock(d, false)
	}
}

// decide releases only at the first attempts, so that no record reaches the delivery limit.
func (w *shareWorker) decide(held []delivery) (acks []acknowledgement, finished []delivery) {
	for _, d := range held {
		status := []kgo.AckStatus{kgo.AckAccept, kgo.AckReject}[w.random.IntN(2)]
		if d.count < 3 && w.random.IntN(5) == 0 {
			status = kgo.AckRelease
		} else {
			finished = append(finished, d)
		}
		if status == kgo.AckAccept {
			w.ledger.accept(d)
		}
		w.ledger.unlock(d, status != kgo.AckRelease)
		acks = append(acks, acknowledgement{FirstOffset: d.offset, LastOffset: d.offset, AcknowledgeTypes: []int8{int8(status)}})
	}
	return acks, finished
}

// fetch acknowledges the held records, and returns the next ones.
func (w *shareWorker) fetch(member string, epoch int32, held []delivery) (acquired []delivery, ok bool) {
	acks, finished := w.decide(held)
	request := &kmsg.ShareFetchRequest{
		Version: 2, GroupID: &w.group, MemberID: &member, ShareSessionEpoch: epoch, MaxWaitMillis: 500, MinBytes: 1, MaxBytes: 1 << 20,
		MaxRecords: 1 + w.random.Int32N(20), ShareAcquireMode: int8(w.random.IntN(2)),
		Topics: []kmsg.ShareFetchRequestTopic{{
			TopicID: w.run.steadyID, Partitions: []kmsg.ShareFetchRequestTopicPartition{{Partition: w.partition, AcknowledgementBatches: acks}},
		}},
	}
	asked := time.Now()
	response, err := exchange[*kmsg.ShareFetchResponse](w.connection, request, 2*w.timeout)
	if err != nil || response.ErrorCode != 0 {
		return nil, false
	}
	if len(response.Topics) == 0 {
		return nil, true
	}
	row := response.Topics[0].Partitions[0]
	if row.AcknowledgeErrorCode == 0 {
		for _, d := range finished {
			w.ledger.confirm(d)
		}
	}
	switch row.ErrorCode {
	case 0:
		return w.receive(row, asked), true
	case kerr.NotLeaderForPartition.Code, kerr.FencedLeaderEpoch.Code, kerr.KafkaStorageError.Code, kerr.UnknownTopicID.Code, kerr.UnknownTopicOrPartition.Code:
	default:
		w.run.t.Errorf("%s fails a fetch with an error that clients do not retry: %v", w.leader.address, kerr.ErrorForCode(row.ErrorCode))
	}
	return nil, false
}

func (w *shareWorker) receive(row kmsg.ShareFetchResponseTopicPartition, asked time.Time) (acquired []delivery) {
	epochs := map[int64]int32{}
	for b := batch.Batch(row.Records); len(b) > 0; b = b[12+binary.BigEndian.Uint32(b[8:]):] {
		for offset := b.BaseOffset(); offset <= b.LastOffset(); offset++ {
			epochs[offset] = b.LeaderEpoch()
		}
	}
	for _, r := range row.AcquiredRecords {
		for offset := r.FirstOffset; offset <= r.LastOffset; offset++ {
			epoch, sent := epochs[offset]
			if !sent {
				w.run.t.Errorf("%s locks offset %d of partition %d, and does not send it", w.leader.address, offset, w.partition)
			}
			d := delivery{job{w.partition, epoch, offset}, r.DeliveryCount, w.leader, asked}
			w.ledger.deliver(d)
			acquired = append(acquired, d)
		}
	}
	return acquired
}

// subscribe keeps a member in the share group, and leaves when the context ends.
func (c *connection) subscribe(ctx context.Context, id string) {
	defer c.close()
	request := &kmsg.ShareGroupHeartbeatRequest{Version: 1, GroupID: c.group, MemberID: id, SubscribedTopicNames: []string{steady}}
	for leaving := false; !leaving; time.Sleep(heartbeatInterval) {
		if leaving = ctx.Err() != nil; leaving {
			request.MemberEpoch = -1
		}
		if !c.open() {
			continue
		}
		if response, err := exchange[*kmsg.ShareGroupHeartbeatResponse](c, request, c.timeout); err == nil && !c.moved(response.ErrorCode) {
			request.MemberEpoch = response.MemberEpoch // 0 after an error, which joins again
		}
	}
}
