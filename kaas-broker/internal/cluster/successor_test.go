package cluster_test

import (
	"context"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
)

const (
	bootstrapService = "bootstrap:9092"
	dnsCacheTime     = 30 * time.Second
	// waitLimit is the longest that a client may wait, and that a shutdown without a wait may take.
	waitLimit = 5 * time.Second
)

// startBehindDNSCache starts a broker that clients cannot reach at first.
func (s *scene) startBehindDNSCache(node int) {
	heal := s.Inject(s.CutLinks(func(from, to testcluster.Host) bool { return from.Node == testcluster.Clients && to.Node == node }))
	time.AfterFunc(dnsCacheTime, heal)
	s.StartBroker(node)
}

// dialThroughService resolves bootstrapService to a ready broker.
func (s *scene) dialThroughService(ctx context.Context, network, address string) (net.Conn, error) {
	for _, p := range s.Processes() {
		if b := p.Broker(); address == bootstrapService && b != nil && b.Ready() == nil {
			address = p.Address()
		}
	}
	return s.Client(1)(ctx, network, address)
}

// produce writes to all partitions in turn. end returns the longest wait for an acknowledgement.
func (s *scene) produce() (end func() time.Duration) {
	client := s.client(kgo.SeedBrokers(bootstrapService), kgo.Dialer(s.dialThroughService),
		kgo.DefaultProduceTopic("orders"), kgo.RecordPartitioner(kgo.RoundRobinPartitioner()), kgo.MetadataMinAge(time.Second))
	var (
		ending  atomic.Bool
		longest time.Duration
		work    sync.WaitGroup
	)
	work.Go(func() {
		defer client.Close()
		for !ending.Load() {
			began := time.Now()
			if err := client.ProduceSync(s.within(time.Minute), kgo.StringRecord("x")).FirstErr(); err != nil {
				s.t.Error(err)
			}
			longest = max(longest, time.Since(began))
			time.Sleep(500 * time.Millisecond)
		}
	})
	time.Sleep(waitLimit) // until it is connected to all leaders
	return func() time.Duration {
		ending.Store(true)
		work.Wait()
		return longest
	}
}

// stop begins a shutdown. took waits for its end.
func (s *scene) stop(node int) (took func() time.Duration) {
	began, p, result := time.Now(), s.Process(node), make(chan time.Duration, 1)
	go func() {
		if err := p.Stop(); err != nil {
			s.t.Error(err)
		}
		result <- time.Since(began)
	}()
	return func() time.Duration { return <-result }
}

// playWithPlatform has two brokers, and a platform that only broker 2 asks.
func playWithPlatform(t *testing.T, pending func(s *scene, apart time.Duration) bool, test func(s *scene)) {
	t.Helper()
	var current *scene
	adjust := func(p *testcluster.Process, o *broker.Options) {
		if p.Node == 2 {
			o.SuccessorPending = func(_ context.Context, apart time.Duration) bool { return pending(current, apart) }
		}
	}
	play(t, testcluster.Options{Brokers: 2, Settings: []string{"kaas.address.settle.ms=35000"}, Adjust: adjust}, func(s *scene) {
		current = s
		test(s)
	})
}

func TestLastBrokerServesUntilItsSuccessorHasSettled(t *testing.T) {
	for _, first := range []int{1, 2} { // one of them is the active controller
		playSettling(t, 2, func(s *scene) {
			end := s.produce()
			must.Succeed(s.t, s.Process(first).Stop())
			time.Sleep(2 * time.Second)
			s.startBehindDNSCache(first)
			time.Sleep(5 * time.Second)
			last := s.Process(3 - first)
			took := s.stop(last.Node)
			time.Sleep(20 * time.Second)
			if err := last.Broker().Ready(); err != nil {
				s.t.Errorf("the waiting broker gets no new clients: %v", err)
			}
			shutdown := took()
			time.Sleep(5 * time.Second)
			if waited := end(); waited >= waitLimit || shutdown > dnsCacheTime+waitLimit {
				s.t.Errorf("a client has waited %v, and the shutdown has taken %v", waited, shutdown)
			}
		})
	}
}

func TestLastBrokerServesUntilThePlatformHasStartedASuccessor(t *testing.T) {
	pending := func(s *scene, _ time.Duration) bool {
		successor := s.Process(1).Broker()
		return successor == nil || successor.Ready() != nil
	}
	playWithPlatform(t, pending, func(s *scene) {
		end := s.produce()
		must.Succeed(s.t, s.Process(1).Stop())
		took := s.stop(2)
		time.Sleep(10 * time.Second)
		s.startBehindDNSCache(1)
		took()
		time.Sleep(5 * time.Second)
		if waited := end(); waited >= waitLimit {
			s.t.Errorf("a client has waited %v", waited)
		}
	})
}

func TestWaitForASuccessorLeavesTimeForTheHandover(t *testing.T) {
	var apart time.Duration
	never := func(_ *scene, since time.Duration) bool {
		apart = since
		return true
	}
	playWithPlatform(t, never, func(s *scene) {
		must.Succeed(s.t, s.Process(1).Stop())
		time.Sleep(7 * time.Second)
		const timeout = 80 * time.Second
		if took := s.stop(2)(); took < timeout/2 || took > timeout*3/4 {
			s.t.Errorf("the shutdown has taken %v of %v", took, timeout)
		}
		if apart < 7*time.Second || apart > 7*time.Second+waitLimit {
			s.t.Errorf("the platform was told that the shutdowns were %v apart", apart)
		}
	})
}

func TestStoppingAllBrokersDoesNotWait(t *testing.T) {
	for name, settling := range map[string][]int{"all serve": nil, "one settles": {3}, "two settle": {2, 3}} {
		t.Run(name, func(t *testing.T) {
			playSettling(t, 3, func(s *scene) {
				s.restart(settling...)
				time.Sleep(3 * time.Second)
				var shutdowns []func() time.Duration
				for node := 1; node <= 3; node++ {
					shutdowns = append(shutdowns, s.stop(node))
					time.Sleep(300 * time.Millisecond)
				}
				for i, took := range shutdowns {
					if took := took(); took >= waitLimit {
						s.t.Errorf("broker %d has taken %v", i+1, took)
					}
				}
			})
		})
	}
}
