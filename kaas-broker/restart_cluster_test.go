package broker_test

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// limitCalls makes all brokers share a file server that takes so many calls a second.
func (f *fixture) limitCalls(perSecond int) {
	var mu sync.Mutex
	var busyUntil time.Time
	f.disturb(func(op vfs.Op) error {
		if op.After {
			return nil
		}
		mu.Lock()
		wait := max(0, time.Until(busyUntil)) + time.Second/time.Duration(perSecond)
		busyUntil = time.Now().Add(wait)
		mu.Unlock()
		time.Sleep(wait)
		return nil
	}, f.nodes...)
}

// shutDown stops a broker, and calls watch until it has exited.
func (f *fixture) shutDown(n *node, watch func()) time.Duration {
	began := time.Now()
	for n.process.Terminate(); n.process.Lives(); time.Sleep(20 * time.Millisecond) {
		watch()
	}
	return time.Since(began)
}

func (f *fixture) partitionsLed() (count int) {
	for _, n := range f.nodes {
		count += len(n.parts.Partitions.Leading())
	}
	return count
}

// steadyProducer is a franz-go client with default backoffs that writes to all partitions of a topic.
type steadyProducer struct {
	*kgo.Client
	t       *testing.T
	topic   string
	next    []int64       // offsets, by partition
	longest time.Duration // wait of a record; read it after finish
}

func (f *fixture) newSteadyProducer(topic string, partitions int) *steadyProducer {
	client, err := kgo.NewClient(kgo.SeedBrokers(f.nodes[0].process.Address()), kgo.Dialer(f.Client(2)),
		kgo.RecordPartitioner(kgo.ManualPartitioner()))
	must.Succeed(f.t, err)
	// Later, goroutines would wait for it at a mutex, which stops virtual time.
	_, _, err = client.ProducerID(f.t.Context())
	must.Succeed(f.t, err)
	return &steadyProducer{Client: client, t: f.t, topic: topic, next: make([]int64, partitions)}
}

// send writes one record to each partition.
func (p *steadyProducer) send() {
	sent := time.Now()
	for partition, offset := range p.next {
		p.next[partition]++
		p.Produce(context.Background(), &kgo.Record{Topic: p.topic, Partition: int32(partition)}, func(r *kgo.Record, err error) {
			if err != nil || r.Offset != offset {
				p.t.Errorf("partition %d: record %d got offset %d: %v", partition, offset, r.Offset, err)
			}
			p.longest = max(p.longest, time.Since(sent))
		})
	}
}

func (p *steadyProducer) finish() {
	ctx, cancel := context.WithTimeout(p.t.Context(), time.Minute)
	defer cancel()
	defer p.Close()
	must.Succeed(p.t, p.Flush(ctx))
}

func TestRollingRestartKeepsAProducerWriting(t *testing.T) {
	testtier.Change(t)
	playCluster(t, 3, nil, func(f *fixture) {
		f.limitCalls(3000)
		producer := f.newSteadyProducer("orders", testPartitions)
		sendFor := func(d time.Duration) {
			for began := time.Now(); time.Since(began) < d; time.Sleep(50 * time.Millisecond) {
				producer.send()
			}
		}
		sendFor(time.Second)
		for _, n := range f.nodes[:3] {
			f.shutDown(n, producer.send)
			restarted := f.startAgain(n)
			sendFor(7 * time.Second)
			if len(restarted.parts.Partitions.Leading()) == 0 {
				f.t.Errorf("no partition has returned to broker %d", n.id())
			}
		}
		producer.finish()
		f.t.Log("the longest wait of a record:", producer.longest)
		if producer.longest > time.Second {
			f.t.Error("that is over 1 s")
		}
	})
}

func TestShutdownOnASlowFileServerMovesFewPartitionsAtATime(t *testing.T) {
	testtier.NightlyWithRace(t)
	testtier.Change(t)
	for name, test := range map[string]struct {
		perBroker  int
		controller bool
	}{"200 partitions": {200, false}, "250 partitions and the controller role": {250, true}} {
		t.Run(name, func(t *testing.T) {
			if test.controller && testtier.Short() {
				t.Skip("the other case is the sample")
			}
			playCluster(t, 2, nil, func(f *fixture) {
				all := 2 * test.perBroker
				must.Succeed(f.t, f.nodes[0].CreateTopic(f.t.Context(), "wide", int32(all-testPartitions), nil))
				producer := f.newSteadyProducer("wide", all-testPartitions)
				producer.send()
				must.Succeed(f.t, producer.Flush(f.t.Context()))
				stopping, others := f.roles()
				if !test.controller {
					stopping = others[0]
				}
				f.limitCalls(400)
				leaderless, sent := 0, time.Now()
				took := f.shutDown(stopping, func() {
					leaderless = max(leaderless, all-f.partitionsLed())
					if time.Since(sent) > 5*time.Second {
						producer.send()
						sent = time.Now()
					}
				})
				f.t.Logf("the shutdown took %v, with at most %d partitions without a leader", took, leaderless)
				if led := f.partitionsLed(); leaderless > 32 || led != all {
					f.t.Errorf("want at most 32; afterwards %d of %d are led", led, all)
				}
				f.disturb(func(vfs.Op) error { return nil }, f.nodes...)
				producer.finish()
				f.t.Log("the longest wait of a record:", producer.longest)
			})
		})
	}
}

func TestShutdownGivesUp(t *testing.T) {
	for name, test := range map[string]struct{ timeout, want time.Duration }{
		"without progress":            {80 * time.Second, 15 * time.Second},
		"10 s before the timeout":     {22 * time.Second, 12 * time.Second},
		"after half of a low timeout": {6 * time.Second, 3 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			configure := func(f *fixture) {
				f.overrides = []string{fmt.Sprint("kaas.shutdown.timeout.ms=", test.timeout.Milliseconds())}
			}
			playCluster(t, 2, configure, func(f *fixture) {
				controller, others := f.roles()
				f.cut(controller, others[0]) // the controller never hears of the drain
				if took := f.shutDown(others[0], func() {}); took.Truncate(time.Second) != test.want {
					f.t.Errorf("the shutdown took %v, want %v", took, test.want)
				}
			})
		})
	}
}

func TestShutdownLingersOnlyToNameOtherLeaders(t *testing.T) {
	playCluster(t, 2, nil, func(f *fixture) {
		producer := f.newSteadyProducer("orders", testPartitions)
		producer.send()
		producer.finish()
		for i, want := range []time.Duration{2 * time.Second, 0} {
			if took := f.shutDown(f.nodes[i], func() {}); took.Truncate(time.Second) != want {
				f.t.Errorf("the shutdown of broker %d took %v, want %v", f.nodes[i].id(), took, want)
			}
			time.Sleep(10 * time.Second)
		}
	})
}
