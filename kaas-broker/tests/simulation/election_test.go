package simulation

import (
	"context"
	"fmt"
	"net"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/rcrowley/go-metrics"
	"github.com/twmb/franz-go/pkg/kgo"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-broker/tests/bubble"
)

const (
	// electionAllowance is how much longer the active controller's crash may take than another's.
	electionAllowance = time.Second
	crashPartitions   = 30
)

// Sarama has five retries here, 100 ms apart, as in Dapr.
func TestControllersCrashIsLikeAnyOther(t *testing.T) {
	testtier.Change(t)
	bubble.Play(t, 3, playCrashes)
}

func playCrashes(t *testing.T, seed uint64) {
	metrics.UseNilMetrics = true // sarama's meters start a goroutine that never ends
	c := testcluster.Start(t, testcluster.Options{Seed: seed, Brokers: 3 + int(seed%3)})
	defer c.End()
	r := &run{t: t, seed: seed, cluster: &Cluster{Cluster: c}}
	time.Sleep(10 * time.Second)
	r.create(steady, crashPartitions)
	time.Sleep(10 * time.Second)
	other := r.longestSendDuringCrash(1 + c.Controller()%c.Size())
	// The second controller is killed too, because it has been elected in another way than the first.
	for range 2 {
		c.Revive()
		time.Sleep(time.Minute)
		controller := r.longestSendDuringCrash(c.Controller())
		t.Logf("the longest send took %v in the controller's crash, and %v in another broker's", controller, other)
		if controller > other+electionAllowance {
			t.Errorf("the controller's crash took %v longer", controller-other)
		}
	}
}

// longestSendDuringCrash kills a broker while sarama sends to all partitions. No send may fail.
func (r *run) longestSendDuringCrash(node int) time.Duration {
	config := sarama.NewConfig()
	config.Net.Proxy.Enable = true
	config.Net.Proxy.Dialer = saramaDialer(r.cluster.Client(firstProducer))
	config.Producer.RequiredAcks = sarama.WaitForAll
	config.Producer.Retry.Max = 5
	config.Producer.Return.Successes = true
	config.Producer.Partitioner = sarama.NewManualPartitioner
	producer, err := sarama.NewSyncProducer(r.cluster.Bootstrap(), config)
	if err != nil {
		r.t.Errorf("start sarama: %v", err)
		return 0
	}
	defer producer.Close()

	var mu sync.Mutex
	var longest time.Duration
	var senders sync.WaitGroup
	end := time.Now().Add(8 * time.Second)
	for partition := range int32(crashPartitions) {
		senders.Go(func() {
			for time.Now().Before(end) {
				began := time.Now()
				_, _, err := producer.SendMessage(&sarama.ProducerMessage{Topic: steady, Partition: partition, Value: sarama.StringEncoder("v")})
				if err != nil {
					r.t.Errorf("%s: a send to partition %d failed in the crash of broker %d: %v", r.cluster.Now(), partition, node, err)
					return
				}
				mu.Lock()
				longest = max(longest, time.Since(began))
				mu.Unlock()
				time.Sleep(r.cluster.Chance(200*time.Millisecond, fmt.Sprint(partition)))
			}
		})
	}
	time.Sleep(2*time.Second + r.cluster.Chance(time.Second, "kill"))
	r.cluster.Process(node).Kill()
	senders.Wait()
	return longest
}

type saramaDialer dialFunc

func (d saramaDialer) Dial(network, address string) (net.Conn, error) {
	return d(context.Background(), network, address)
}

// The firewall is between all brokers. It is always on for odd seeds, and comes and goes for even ones.
func TestRejectingFirewallCausesNoRepeatedElections(t *testing.T) {
	testtier.Change(t)
	bubble.Play(t, 2, playFirewall)
}

func playFirewall(t *testing.T, seed uint64) {
	var f firewall
	c := testcluster.Start(t, testcluster.Options{
		Seed: seed, Brokers: 3,
		Adjust: func(_ *process, o *broker.Options) { o.Dial = f.guard(o.Dial) },
	})
	defer c.End()
	time.Sleep(20 * time.Second)
	controllerEpoch := func() int32 {
		a, err := c.Assignment()
		if err != nil {
			t.Fatal(err)
		}
		return a.Epoch
	}
	before := controllerEpoch()
	var heal func()
	if seed%2 == 1 {
		heal = c.Inject(f.set)
	} else {
		heal = c.Cycle(f.set, 5*time.Second, time.Second)
	}
	time.Sleep(time.Minute)
	heal()
	t.Logf("the controller epoch went from %d to %d", before, controllerEpoch())
	// Brokers that cannot reach each other at all also resign, after ten seconds and then each minute.
	if elections := controllerEpoch() - before; elections > 2 {
		t.Errorf("%d elections in a minute", elections)
	}
}

type dialFunc = func(ctx context.Context, network, address string) (net.Conn, error)

// firewall closes the connections of its dialers while it is on, and refuses new ones.
type firewall struct {
	mu   sync.Mutex
	on   bool
	open []net.Conn
}

func (f *firewall) set(on bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.on = on
	for _, conn := range f.open {
		_ = conn.Close()
	}
	f.open = nil
}

func (f *firewall) guard(dial dialFunc) dialFunc {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := dial(ctx, network, address)
		if err != nil {
			return nil, err
		}
		f.mu.Lock()
		defer f.mu.Unlock()
		if f.on {
			_ = conn.Close()
			return nil, &net.OpError{Op: "dial", Net: network, Err: syscall.ECONNREFUSED}
		}
		f.open = append(f.open, conn)
		return conn, nil
	}
}

// Even seeds stop each broker as soon as the previous one is back, before it has its partitions.
func TestRollingRestartKeepsReadsInTheirZones(t *testing.T) {
	testtier.Change(t)
	bubble.Play(t, 2, playZonedRestart)
}

func playZonedRestart(t *testing.T, seed uint64) {
	c := testcluster.Start(t, testcluster.Options{
		Seed: seed, Brokers: 3, Settings: []string{"kaas.replicas.same.rack=true"},
		Adjust: func(p *process, o *broker.Options) { o.Config.Rack = fmt.Sprint("zone-", p.Node) },
	})
	defer c.End()
	r := &run{t: t, seed: seed, cluster: &Cluster{Cluster: c}}
	time.Sleep(10 * time.Second)
	r.create(zoned, 12)
	for node := 1; node <= 3; node++ {
		member := r.client(firstProducer+node, kgo.ConsumerGroup(zoned), kgo.ConsumeTopics(zoned), kgo.ServerSideBalancer(),
			kgo.Rack(fmt.Sprint("zone-", node)), kgo.FetchMaxWait(5*time.Second))
		defer member.Close()
	}
	time.Sleep(time.Minute)
	before, local := r.describeZoned()
	if local != 12 {
		t.Fatalf("%d local partitions at the start", local)
	}
	pause := 2 * time.Second
	if seed%2 == 1 {
		pause = 45 * time.Second
	}
	for _, p := range c.Processes() {
		if err := p.Stop(); err != nil {
			t.Error(err)
		}
		time.Sleep(10 * time.Second)
		c.Revive()
		time.Sleep(pause)
	}
	time.Sleep(45 * time.Second)
	if after, local := r.describeZoned(); local != 12 || after.Epoch != before.Epoch {
		t.Errorf("%d local partitions after the restarts, and the epoch went from %d to %d", local, before.Epoch, after.Epoch)
	}
}
