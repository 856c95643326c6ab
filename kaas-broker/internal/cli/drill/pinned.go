package drill

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/ledger"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

const (
	// warmUpRecords fill the caches of the victim's machine, which may later hide its replacement.
	warmUpRecords  = 10
	pinnedInterval = 5 * time.Millisecond
	// lastProduceByName is the last version of Produce that needs no topic id.
	lastProduceByName = 12
	// pinnedTimeout outlasts any freeze.
	pinnedTimeout = time.Hour
	// lastResponseTimeout ends a request to a machine that has vanished without closing its connections.
	lastResponseTimeout = 5 * time.Second
)

// pinnedProducer writes to one partition at one broker, on a connection of its own, and never looks
// for another leader. A normal client leaves a frozen leader, and so never hears what that
// acknowledges when it wakes up.
type pinnedProducer struct {
	w         *workload
	partition int32
	broker    *kgo.Broker
	acks      atomic.Int64
}

// pinnedProducers keep requests in flight at the victim of a round.
type pinnedProducers struct {
	all      []*pinnedProducer
	stopping atomic.Bool
	cancel   context.CancelFunc
	running  sync.WaitGroup
}

// pin starts a producer for each partition that a broker should lead. The caller must call stop,
// also after an error.
func (s *session) pin(ctx context.Context, victim int32) (*pinnedProducers, error) {
	p := &pinnedProducers{}
	ctx, p.cancel = context.WithCancel(ctx)
	versions := kversion.Stable()
	versions.SetMaxKeyVersion(kmsg.Produce.Int16(), lastProduceByName)
	for _, w := range s.workloads {
		for partition := range w.partitions {
			if s.replicas(partition)[0] != victim {
				continue
			}
			client, err := s.connect(kgo.MaxVersions(versions))
			if err != nil {
				return p, err
			}
			producer := &pinnedProducer{w: w, partition: partition, broker: client.Broker(int(victim))}
			p.all = append(p.all, producer)
			p.running.Go(func() {
				defer client.Close()
				producer.run(ctx, &p.stopping)
			})
		}
	}
	return p, nil
}

// warm returns an error until the victim has acknowledged records of each producer.
func (p *pinnedProducers) warm() error {
	for _, producer := range p.all {
		if producer.acks.Load() < warmUpRecords {
			return fmt.Errorf("it acknowledges no records in %s-%d", producer.w.topic, producer.partition)
		}
	}
	return nil
}

// stop waits for the responses that are due.
func (p *pinnedProducers) stop() {
	p.stopping.Store(true)
	timeout := time.AfterFunc(lastResponseTimeout, p.cancel)
	p.running.Wait()
	timeout.Stop()
	p.cancel()
}

func (p *pinnedProducer) run(ctx context.Context, stopping *atomic.Bool) {
	stamp := ledger.Stamp{Producer: p.w.newProducer()}
	for ; ctx.Err() == nil && !stopping.Load(); stamp.Number++ {
		offset, err := p.send(ctx, stamp)
		if err != nil {
			// The record may still arrive, after later ones.
			stamp.Producer = p.w.newProducer()
			_ = retry.Sleep(ctx, errorBackoff)
			continue
		}
		p.w.history.acknowledge(written{p.partition, offset, stamp})
		p.acks.Add(1)
		_ = retry.Sleep(ctx, pinnedInterval)
	}
}

// send does not retry, because the record has no sequence number.
func (p *pinnedProducer) send(ctx context.Context, stamp ledger.Stamp) (offset int64, err error) {
	builder := batch.NewBuilder()
	builder.Add(time.Now().UnixMilli(), nil, valueOf(stamp))
	records, err := builder.Build()
	if err != nil {
		return 0, err
	}
	request := &kmsg.ProduceRequest{Acks: -1, TimeoutMillis: int32(pinnedTimeout.Milliseconds()), Topics: []kmsg.ProduceRequestTopic{{
		Topic: p.w.topic, Partitions: []kmsg.ProduceRequestTopicPartition{{Partition: p.partition, Records: records}},
	}}}
	response, err := request.RequestWith(ctx, p.broker)
	if err != nil {
		return 0, err
	}
	if len(response.Topics) != 1 || len(response.Topics[0].Partitions) != 1 {
		return 0, admin.ErrNoAnswer
	}
	result := response.Topics[0].Partitions[0]
	return result.BaseOffset, kerr.ErrorForCode(result.ErrorCode)
}
