package filesystems

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testwait"
	"github.com/kaas-rs/kaas/kaas-broker/ledger"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

const (
	topic = "records"
	// timeout is longer than a file server waits for a dead client.
	timeout = 5 * time.Minute
)

// ack is a record that a broker acknowledged.
type ack struct {
	broker         *harness.Broker
	partition      int32
	offset         int64
	stamp          ledger.Stamp
	sent, answered time.Time
}

// load has a raw producer for each partition at each broker.
type load struct {
	t          *testing.T
	partitions int32
	interval   time.Duration
	stopped    chan struct{}
	stop       func()
	producers  sync.WaitGroup
	lastID     atomic.Int32 // of a producer

	mutex sync.Mutex
	acks  []ack
	// results has, for each producer, when its last request that has ended was sent.
	results map[*harness.Broker][]time.Time
}

// startLoad creates the topic and returns when each partition has an acknowledged record.
func startLoad(t *testing.T, partitions int32, brokers ...*harness.Broker) *load {
	t.Helper()
	l := newLoad(t, partitions, brokers[0])
	for _, b := range brokers {
		l.produceAt(b)
	}
	l.awaitAcks(time.Time{}, nil)
	return l
}

func newLoad(t *testing.T, partitions int32, b *harness.Broker) *load {
	t.Helper()
	request := kmsg.NewPtrCreateTopicsRequest()
	request.Topics = []kmsg.CreateTopicsRequestTopic{{Topic: topic, NumPartitions: partitions, ReplicationFactor: 1}}
	response, err := request.RequestWith(t.Context(), newClient(t, b))
	if err == nil {
		err = kerr.ErrorForCode(response.Topics[0].ErrorCode)
	}
	if err != nil {
		t.Fatalf("create the topic: %v", err)
	}
	l := &load{
		t: t, partitions: partitions, interval: harness.ScaleTimeout(40 * time.Millisecond),
		stopped: make(chan struct{}), results: map[*harness.Broker][]time.Time{},
	}
	l.stop = sync.OnceFunc(func() {
		close(l.stopped)
		l.producers.Wait()
	})
	t.Cleanup(l.stop)
	return l
}

func newClient(t *testing.T, b *harness.Broker, options ...kgo.Opt) *kgo.Client {
	t.Helper()
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(b.Bootstrap()), kgo.RetryTimeout(timeout))...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	return client
}

func (l *load) produceAt(b *harness.Broker) {
	ctx, cancel := context.WithCancel(l.t.Context())
	l.producers.Go(func() {
		<-l.stopped
		cancel()
	})
	l.mutex.Lock()
	defer l.mutex.Unlock()
	l.results[b] = make([]time.Time, l.partitions)
	for partition := range l.partitions {
		l.producers.Go(func() { l.produce(ctx, b, partition) })
	}
}

func (l *load) produce(ctx context.Context, b *harness.Broker, partition int32) {
	p := &rawProducer{address: b.Bootstrap(), partition: partition}
	defer p.close()
	id := int(l.lastID.Add(1))
	for i := 0; ctx.Err() == nil; i++ {
		a := ack{broker: b, partition: partition, stamp: ledger.Stamp{Producer: id, Number: i}, sent: time.Now()}
		a.offset, _ = p.produce(ctx, a.stamp.String()) // faults break connections
		a.answered = time.Now()
		l.note(a)
		// All producers send at the same instants, so that their commits overlap and share a journal.
		<-time.After(time.Until(time.Now().Truncate(l.interval).Add(l.interval)))
	}
}

func (l *load) note(a ack) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	if results := l.results[a.broker]; results != nil {
		results[a.partition] = a.sent
	}
	if a.offset >= 0 {
		l.acks = append(l.acks, a)
	}
}

// awaitAcks waits until each partition has a record that was sent after a time and acknowledged by
// another broker than the excluded one.
func (l *load) awaitAcks(after time.Time, excluded *harness.Broker) {
	l.t.Helper()
	testwait.Until(l.t, timeout, "an acknowledgement in each partition", func() bool {
		l.mutex.Lock()
		defer l.mutex.Unlock()
		served := map[int32]bool{}
		for _, a := range l.acks {
			if a.sent.After(after) && a.broker != excluded {
				served[a.partition] = true
			}
		}
		return len(served) == int(l.partitions)
	})
}

// awaitAckBy waits until a broker has acknowledged a record that was sent after a time.
func (l *load) awaitAckBy(b *harness.Broker, after time.Time) {
	l.t.Helper()
	testwait.Until(l.t, timeout, "an acknowledgement of one broker", func() bool {
		l.mutex.Lock()
		defer l.mutex.Unlock()
		return slices.ContainsFunc(l.acks, func(a ack) bool { return a.broker == b && a.sent.After(after) })
	})
}

// awaitResults waits until a broker has answered or dropped a new request of each of its producers,
// and so everything that they sent before.
func (l *load) awaitResults(b *harness.Broker) {
	l.t.Helper()
	now := time.Now()
	testwait.Until(l.t, timeout, "a result for each producer at the old leader", func() bool {
		l.mutex.Lock()
		defer l.mutex.Unlock()
		return !slices.ContainsFunc(l.results[b], now.After)
	})
}

// logOutage logs the longest time without an acknowledgement since a fault, for the partitions that
// the victim led and for the others.
func (l *load) logOutage(fault time.Time, victim *harness.Broker) {
	l.t.Helper()
	l.mutex.Lock()
	defer l.mutex.Unlock()
	last, wasVictims, longest := map[int32]time.Time{}, map[int32]bool{}, map[bool]time.Duration{}
	for _, a := range l.acks {
		if a.answered.Before(fault) {
			wasVictims[a.partition], last[a.partition] = a.broker == victim, fault
			continue
		}
		longest[wasVictims[a.partition]] = max(longest[wasVictims[a.partition]], a.answered.Sub(last[a.partition]))
		last[a.partition] = a.answered
	}
	l.t.Logf("no acknowledgement for %.1f s in its partitions, %.1f s in the others", longest[true].Seconds(), longest[false].Seconds())
}
