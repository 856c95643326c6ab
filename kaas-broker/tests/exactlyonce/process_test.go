package exactlyonce

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

// processes is the real world: processes of bin/kaas on one directory, of which the last one
// started leads.
type processes struct {
	t      *testing.T
	seed   uint64
	leader atomic.Pointer[harness.Broker]
}

func newProcesses(t *testing.T, seed uint64) *processes {
	p := &processes{t: t, seed: seed}
	p.leader.Store(harness.Start(t, harness.Options{Overrides: brokerOptions}))
	return p
}

func (p *processes) bootstrap() []string { return []string{p.leader.Load().Bootstrap()} }

// dial reaches the leader, whatever address a client was given before.
func (p *processes) dial(ctx context.Context, _ string) (net.Conn, error) {
	dialer := net.Dialer{Timeout: time.Second}
	return dialer.DialContext(ctx, "tcp", p.leader.Load().Bootstrap())
}

func (p *processes) createTopic(name string, partitions int32) { createTopic(p.t, p, name, partitions) }

// createTopic makes a topic as clients do.
func createTopic(t verdict, w world, name string, partitions int32) {
	kafka, err := kgo.NewClient(newProcess(w).options()...)
	if err != nil {
		t.Fatal(err)
	}
	defer kafka.Close()
	topic := kmsg.NewCreateTopicsRequestTopic()
	topic.Topic, topic.NumPartitions, topic.ReplicationFactor = name, partitions, 1
	request := kmsg.NewPtrCreateTopicsRequest()
	request.TimeoutMillis, request.Topics = 30_000, append(request.Topics, topic)
	response, err := request.RequestWith(context.Background(), kafka)
	if err != nil || response.Topics[0].ErrorCode != 0 {
		t.Fatalf("create topic %s: %v %v", name, err, response)
	}
}

func (p *processes) disturb(random *rand.Rand) string {
	leader := p.leader.Load()
	sleepUpTo := func(limit time.Duration) { time.Sleep(time.Duration(random.Int64N(int64(limit)))) }
	switch random.IntN(5) {
	case 0:
		leader.Freeze(p.t)
		next := harness.Start(p.t, harness.Options{Dir: leader.Dir(), Overrides: brokerOptions})
		p.leader.Store(next)
		sleepUpTo(time.Second)
		leader.Thaw(p.t)
		if status := leader.WaitLeft(p.t, 30*time.Second); status == 0 {
			p.t.Errorf("seed %d: a broker that was replaced left with status 0", p.seed)
		}
		return "zombie"
	case 1:
		leader.Freeze(p.t)
		sleepUpTo(2 * time.Second)
		leader.Thaw(p.t)
		return "freeze"
	default:
		leader.Kill(p.t)
		sleepUpTo(300 * time.Millisecond)
		leader.Resume(p.t)
		return "kill"
	}
}

func (*processes) heal() {}

// TestExactlyOnceOutlivesKills is TestExactlyOnce with kill -9 and frozen processes: ten times
// where the clients' tests run for each change, more with TIER=soak, fewer with the race detector
// or without a request for the full suite. KAAS_SEED plays one seed; which request a kill meets is
// not in the seed's power.
//
//testtier:race
func TestExactlyOnceOutlivesKills(t *testing.T) {
	seeds := 4
	if testtier.Long() {
		seeds = 10
	}
	playProcesses(t, seeds, func(t *testing.T, seed uint64) world { return newProcesses(t, seed) })
}

// playProcesses plays so many seeds at the same time where the clients' tests run for each change.
func playProcesses(t *testing.T, asked int, begin func(t *testing.T, seed uint64) world) {
	t.Helper()
	t.Parallel()
	harness.NeedKaas(t)
	if testing.Short() {
		t.Skip("takes real time")
	}
	usually := 2
	if os.Getenv("KAAS_REQUIRE_CLIENTS") == "1" && !raced {
		usually = asked
	}
	seeds := make([]uint64, harness.Rounds(usually, 30))
	first := harness.Seed(t)
	for i := range seeds {
		seeds[i] = first + uint64(i)
	}
	if os.Getenv("KAAS_SEED") != "" {
		seeds = seeds[:1]
	}
	for i, seed := range seeds {
		t.Run(fmt.Sprint(i), func(t *testing.T) {
			t.Parallel() // most of the time every client waits for timeouts
			began := time.Now()
			r := newRun(t, fmt.Sprintf("seed %d: ", seed), begin(t, seed), seed, 15)
			r.play()
			t.Logf("seed %d: %v, in %v", seed, r.ledger, time.Since(began))
		})
	}
}
