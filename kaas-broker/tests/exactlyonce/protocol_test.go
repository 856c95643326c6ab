package exactlyonce

import (
	"context"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/kaas-rs/kaas/kaas-broker/ledger"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
)

// usesV2 reports whether a process of a client follows the second transaction protocol (KIP-890):
// never for client 0, always for client 1, and in every other process for client 2.
func usesV2(client, process int) bool { return client == 1 || client == 2 && process%2 == 0 }

// speaking returns the options of a client of one protocol. franz-go prefers the second.
func speaking(v2 bool, more ...kgo.Opt) []kgo.Opt {
	if v2 {
		return more
	}
	return append(more, kgo.MaxVersions(kversion.V3_7_0()))
}

// watchProtocol returns a test of whether all records since this call followed the second protocol.
// The options do not settle that: franz-go may begin with the first if it has reached no broker
// yet.
func (c *client) watchProtocol() (isV2 func() bool) {
	before := c.adds.Load()
	return func() bool { return c.adds.Load() == before }
}

// straggle sends one more batch of a transaction of the second protocol after it has ended, as a
// slow network would. It has the next sequence, so only its epoch tells it from a batch of the next
// transaction.
func (p *producer) straggle(t ledger.Transaction, sent int, id int64, epoch int16) {
	late := recordOf(t, sent)
	builder := batch.NewBuilder()
	builder.Transactional, builder.ProducerID, builder.ProducerEpoch, builder.BaseSequence = true, id, epoch, 0
	for i := range sent {
		if recordOf(t, i).Partition == late.Partition {
			builder.BaseSequence++
		}
	}
	builder.Add(time.Now().UnixMilli(), late.Key, late.Value)
	records, err := builder.Build()
	if err != nil {
		p.run.t.Error(err)
		return
	}
	request := kmsg.NewPtrProduceRequest()
	request.TransactionID = new(p.transactionalID())
	request.Topics = []kmsg.ProduceRequestTopic{{Topic: input, Partitions: []kmsg.ProduceRequestTopicPartition{{Partition: late.Partition, Records: records}}}}
	delay := time.Duration(p.random.IntN(2*p.run.pace)) * time.Millisecond
	p.run.background.Go(func() {
		time.Sleep(delay)
		p.run.note("a late batch of %v: %s", t, p.run.broadcast(request))
	})
}

// broadcast sends a request with topic names to every broker, and tells what they answered.
func (r *run) broadcast(request *kmsg.ProduceRequest) string {
	versions := kversion.Stable()
	versions.SetMaxKeyVersion(request.Key(), 12)
	kafka, err := kgo.NewClient(newProcess(r.world).options(kgo.MaxVersions(versions))...)
	if err != nil {
		return err.Error()
	}
	defer kafka.Close()
	ctx, cancel := context.WithTimeout(context.Background(), underWay)
	defer cancel()
	var codes []int16
	for _, broker := range kafka.SeedBrokers() {
		copied := *request
		if response, err := copied.RequestWith(ctx, broker); err == nil {
			codes = append(codes, response.Topics[0].Partitions[0].ErrorCode)
		}
	}
	return fmt.Sprint(codes)
}

// raisedEpoch checks that a marker fences the records of the second protocol that it ends.
func (j *judge) raisedEpoch(where string, marker *kgo.Record, ended []*kgo.Record) {
	for _, r := range ended {
		s, err := ledger.Parse(r.Value)
		if v2, _ := j.v2.Load(s.In()); err == nil && v2 == true && marker.ProducerEpoch <= r.ProducerEpoch {
			j.complain("%s: the marker at %d keeps epoch %d of %v", where, marker.Offset, r.ProducerEpoch, s)
		}
	}
}
