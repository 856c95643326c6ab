package simulation

import (
	"context"
	"fmt"
	"math/rand/v2"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-broker/tests/bubble"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// What a cluster of three promises while one broker has a fault that comes and goes.
const (
	gracePeriod     = 2 * time.Minute
	minAvailability = 0.95
	// maxTakeovers bounds the changes of leader in an hour, as an average over all partitions.
	maxTakeovers = 10
)

// intermittent are the faults of a sick broker. Consecutive seeds take them in turn.
var intermittent = []struct {
	name  string
	fault func(s *sickness) fault
}{
	{"a mount hangs", func(s *sickness) fault { return s.mount().Hang }},
	{"it does not reach one broker", func(s *sickness) fault { return s.cluster.Cut(s.node, s.peers[0]) }},
	{"a mount answers EACCES", func(s *sickness) fault { return s.mount().Fail(syscall.EACCES) }},
	{"it freezes", func(s *sickness) fault { return s.cluster.Process(s.node).Freeze }},
	{"one broker does not reach it", func(s *sickness) fault { return s.cluster.Cut(s.peers[0], s.node) }},
	{"a mount is slow", func(s *sickness) fault { return s.mount().Delay(s.delay) }},
	{"a mount answers ENOTCONN", func(s *sickness) fault { return s.mount().Fail(syscall.ENOTCONN) }},
	{"it reaches no broker", func(s *sickness) fault {
		return testcluster.All(s.cluster.Cut(s.node, s.peers[0]), s.cluster.Cut(s.node, s.peers[1]))
	}},
	{"a mount is read-only", func(s *sickness) fault { return s.mount().Fail(syscall.EROFS) }},
	{"it crashes", func(s *sickness) fault { return s.cluster.Crash(s.node) }},
	{"no broker reaches it", func(s *sickness) fault {
		return testcluster.All(s.cluster.Cut(s.peers[0], s.node), s.cluster.Cut(s.peers[1], s.node))
	}},
	{"writes to a mount fail with EIO", func(s *sickness) fault { return s.mount().FailCalls(syscall.EIO, isWrite) }},
	{clientsCut, func(s *sickness) fault { return s.cluster.Cut(testcluster.Clients, s.node) }},
}

const clientsCut = "clients do not reach it"

// Seed 14 has a mount that hangs for 8 s of every 27, and seed 2 a link that fails for 13 s of 18.
func TestSickBroker(t *testing.T) { playSickBrokers(t, 5*time.Minute, 14, 2) }

func TestSickBrokerOfEachKind(t *testing.T) {
	testtier.Nightly(t)
	bubble.Play(t, uint64(len(intermittent)), func(t *testing.T, seed uint64) { playSickBroker(t, seed, 15*time.Minute) })
}

// In seed 17 the active controller freezes for 1.5 s of every 15. Even seeds need gigabytes for an
// hour, because the file server keeps deleted files until it crashes.
func TestSickBrokerForAnHour(t *testing.T) {
	testtier.Nightly(t)
	playSickBrokers(t, time.Hour, 17)
}

// playSickBrokers plays chosen seeds in place of the first ones.
func playSickBrokers(t *testing.T, length time.Duration, chosen ...uint64) {
	bubble.Play(t, uint64(len(chosen)), func(t *testing.T, seed uint64) {
		if seed-1 < uint64(len(chosen)) {
			seed = chosen[seed-1]
		}
		playSickBroker(t, seed, length)
	})
}

func playSickBroker(t *testing.T, seed uint64, length time.Duration) {
	random := rand.New(rand.NewPCG(seed, 5))
	kind := intermittent[(seed-1)%uint64(len(intermittent))]
	s := startService(t, seed, random.IntN(2) == 0)
	defer s.cluster.End()
	sick := drawSickness(random, s)
	what := fmt.Sprintf("%s: %v", kind.name, sick)
	newFault := kind.fault
	if kind.name == clientsCut {
		newFault = s.administer(sick.node, newFault)
	}

	before := s.epochSum()
	s.countFrom(time.Now().Add(gracePeriod))
	heal := sick.begin(newFault)
	time.Sleep(length)
	takeovers := s.epochSum() - before
	heal()
	s.cluster.Revive()
	s.stop()

	client, share := s.leastServed(length - gracePeriod)
	if share < minAvailability {
		t.Errorf("%q was served %.1f %% of the time", client, 100*share)
	}
	if takeovers > maxTakeovers*serviceWidth {
		t.Errorf("%d takeovers of %d partitions", takeovers, serviceWidth)
	}
	s.judge(s.records)
	if t.Failed() {
		t.Log(s.cluster.History())
	}
	t.Logf("seed %d: %s; served %.1f %%, %d takeovers", seed, what, 100*share, takeovers)
}

// sickness is where and when a fault occurs.
type sickness struct {
	cluster    *Cluster
	node       int
	peers      []int
	controller int // at the start
	volume     string
	delay      time.Duration
	period, on time.Duration
}

func drawSickness(random *rand.Rand, of *service) *sickness {
	s := &sickness{cluster: of.cluster, controller: of.cluster.Controller()}
	nodes := random.Perm(of.cluster.Size())
	s.node, s.peers = nodes[0]+1, []int{nodes[1] + 1, nodes[2] + 1}
	used := []string{testcluster.Data, testcluster.ClusterDir}
	for _, p := range of.topic().Partitions {
		if int(p.Leader) == s.node {
			used = append(used, p.Location().Volume)
		}
	}
	s.volume = used[random.IntN(len(used))]
	s.delay = randomDuration(random, 200*time.Millisecond, time.Second).Round(time.Millisecond)
	// From 5 s to 160 s, with as many periods in each doubling.
	s.period = (randomDuration(random, 5*time.Second, 10*time.Second) << random.IntN(5)).Round(time.Second)
	s.on = s.period * time.Duration(1+random.IntN(10)) / 10
	return s
}

func (s *sickness) String() string {
	return fmt.Sprintf("broker %d for %v of every %v (controller %d, peer %d, volume %s, delay %v, cluster directory on %s)",
		s.node, s.on, s.period, s.controller, s.peers[0], s.volume, s.delay, s.cluster.Volume(testcluster.ClusterDir).Name)
}

func (s *sickness) mount() *mount { return s.cluster.Process(s.node).Mount(s.volume) }

// begin starts the cycle. A broker that has ended is restarted in the next period, and stays sick.
func (s *sickness) begin(newFault func(*sickness) fault) (heal func()) {
	if s.on == s.period {
		return s.cluster.Inject(newFault(s))
	}
	var current fault
	return s.cluster.Cycle(func(on bool) {
		if on {
			s.cluster.Revive()
			current = newFault(s)
		}
		current(on)
	}, s.period, s.on)
}

func (s *service) topic() *assignment.Topic {
	for range 10 { // the controller may replace the file during a read
		if a, err := s.cluster.Assignment(); err == nil {
			topic, _ := a.Named(s.records.topic)
			return topic
		}
		time.Sleep(time.Millisecond)
	}
	s.t.Errorf("the assignment cannot be read")
	return &assignment.Topic{}
}

// epochSum grows by one with each takeover.
func (s *service) epochSum() (sum int) {
	for _, p := range s.topic().Partitions {
		sum += int(p.Epoch)
	}
	return sum
}

// administer is for a fault that no broker can see. An administrator runs kaas status each time the
// fault begins, and drains the broker after a minute.
func (s *service) administer(node int, newFault func(*sickness) fault) func(*sickness) fault {
	s.work.Go(func() {
		time.Sleep(time.Minute)
		s.cluster.drain(node, true)
	})
	return func(sick *sickness) fault {
		return testcluster.All(newFault(sick), func(on bool) {
			if on {
				s.work.Go(func() { s.statusFails.Store(s.checkStatus() != nil) })
			}
		})
	}
}

// Brokers that are only busy list nothing, and keep their partitions.
func TestBusyBrokersListNothing(t *testing.T) { bubble.Play(t, 1, playBusyBrokers) }

func playBusyBrokers(t *testing.T, seed uint64) {
	random := rand.New(rand.NewPCG(seed, 6))
	s := startService(t, seed, random.IntN(2) == 0)
	defer s.cluster.End()
	starved := s.cluster.Processes()
	if seed%2 == 0 {
		starved = starved[random.IntN(len(starved)):][:1]
	}
	for _, p := range starved {
		// A CPU limit stops a process for a part of every 100 ms, and a busy node for longer.
		s.cluster.Cycle(p.Freeze, 100*time.Millisecond, randomDuration(random, 50*time.Millisecond, 90*time.Millisecond))
		s.cluster.Cycle(p.Freeze, randomDuration(random, 10*time.Second, 30*time.Second), randomDuration(random, 0, time.Second))
	}
	before := s.epochSum()
	stopBursts := inBackground(func(ctx context.Context) { s.burst(ctx, random) })
	for began := time.Now(); time.Since(began) < 3*time.Minute && !t.Failed(); time.Sleep(time.Second) {
		for _, p := range s.cluster.Processes() {
			if listed := p.Broker().Report().ProblemList; len(listed) > 0 {
				t.Errorf("%s: broker %d lists %+v", s.cluster.Now(), p.Node, listed)
			}
		}
	}
	stopBursts()
	s.stop()
	if takeovers := s.epochSum() - before; takeovers > 0 {
		t.Errorf("%d takeovers", takeovers)
	}
	s.judge(s.records)
}

// burst sends hundreds of requests at once, about twice a minute.
func (s *service) burst(ctx context.Context, random *rand.Rand) {
	const topic, width = "bursts", 6
	s.create(topic, width)
	client := s.client(secondProducer, kgo.DefaultProduceTopic(topic), kgo.ProducerBatchMaxBytes(1024), kgo.ProducerBatchCompression(kgo.NoCompression()))
	defer client.Close()
	for ; ctx.Err() == nil; time.Sleep(randomDuration(random, 0, time.Minute)) {
		records := make([]*kgo.Record, 100*width)
		for i := range records {
			records[i] = &kgo.Record{Partition: int32(i % width), Value: make([]byte, 600)}
		}
		if err := client.ProduceSync(context.Background(), records...).FirstErr(); err != nil {
			s.t.Errorf("a burst: %v", err)
		}
	}
}
