package simulation

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/tests/bubble"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/stalls"
)

// longTroubles are played in turn. Each further round of seeds meets another broker and volume.
var longTroubles = []Kind{
	HangVolume, FullVolume, NoSpace, NoInodes, NoQuota, SlowVolume, HangFiles, SlowFiles, FreezeMount, DeadMounts,
	Kill, Freeze, CutPeers, CutPeer, CutClients, CutAll,
}

func TestStallsAreListed(t *testing.T) {
	testtier.Nightly(t)
	bubble.Play(t, uint64(len(longTroubles)), playLongTrouble)
}

func playLongTrouble(t *testing.T, seed uint64) {
	const brokers = 3
	round := int(seed / uint64(len(longTroubles)))
	trouble := Trouble{
		Kind: longTroubles[seed%uint64(len(longTroubles))], For: stalls.Limit + 20*time.Second,
		Node: 1 + round%brokers, Other: 1 + (round+1)%brokers, Volume: volumes[round%len(volumes)],
	}
	r := &run{t: t, seed: seed, cluster: New(t, seed, brokers, "kaas.storage.reserve.bytes=131072")}
	defer r.cluster.End()
	time.Sleep(5 * time.Second) // new partitions avoid a volume that the controller has not opened yet
	if !r.createSteady() {
		return
	}
	if trouble.Kind == CutClients { // which no broker can see
		r.cluster.stalls.Listed = func() bool { return r.checkStatus() != nil }
	}
	working, endWork := context.WithCancel(context.Background())
	var work sync.WaitGroup
	for _, p := range probes() {
		work.Go(func() { r.runProbe(working, p) })
	}
	time.Sleep(10 * time.Second)
	if listed := r.cluster.Problems(); len(listed) > 0 {
		t.Errorf("before any trouble: %+v", listed)
	}
	r.cluster.Play(Schedule{trouble})
	endWork()
	work.Wait()
	r.cluster.ExpectNoProblems()
	// Partitions return to their broker during these checks.
	for began := time.Now(); time.Since(began) < 8*time.Second; time.Sleep(50 * time.Millisecond) {
		if err := r.checkStatus(); err != nil {
			t.Errorf("all is healed, but kaas status fails: %v", err)
			break
		}
	}
	if trouble.Kind == HangVolume && r.cluster.stalls.Judged() == 0 {
		t.Error("no client has stalled: this test shows nothing")
	}
	t.Logf("%v: %d clients have stalled", trouble, r.cluster.stalls.Judged())
}

// checkStatus returns why kaas status would exit with 1.
func (r *run) checkStatus() error {
	client := r.client(judge)
	defer client.Close()
	ctx, cancel := context.WithTimeout(context.Background(), waitTimeout)
	defer cancel()
	status, err := admin.New(client, waitTimeout).Status(ctx)
	if err == nil && !status.Healthy {
		return fmt.Errorf("problems: %q", status.Problems)
	}
	return err
}

// probe is one thing that clients do.
type probe struct {
	name    string
	try     func(context.Context, *kgo.Client) error
	options []kgo.Opt
}

func probes() []probe {
	topics := 0
	all := []probe{{name: "create a topic", try: func(ctx context.Context, client *kgo.Client) error {
		topics++
		response, err := createTopic(ctx, client, fmt.Sprint("probe-", topics), 1)
		if err != nil {
			return err
		}
		return kerr.ErrorForCode(response.ErrorCode)
	}}}
	for partition := range int32(partitions) {
		id := fmt.Sprint(steady, "-", partition)
		produce := func(ctx context.Context, client *kgo.Client) error {
			return client.ProduceSync(ctx, &kgo.Record{Topic: steady, Partition: partition, Value: make([]byte, 5000)}).FirstErr()
		}
		consume := func(ctx context.Context, client *kgo.Client) error {
			return errors.Join(client.PollFetches(ctx).Err(), client.CommitUncommittedOffsets(ctx))
		}
		transact := func(ctx context.Context, client *kgo.Client) error {
			return errors.Join(client.BeginTransaction(), produce(ctx, client), client.EndTransaction(ctx, kgo.TryCommit))
		}
		all = append(all,
			probe{"produce to " + id, produce, nil},
			probe{"consume and commit as " + id, consume, []kgo.Opt{kgo.ConsumerGroup(id), kgo.ConsumeTopics(steady), kgo.SessionTimeout(5 * time.Second)}},
			probe{"a transaction in " + id, transact, []kgo.Opt{kgo.TransactionalID(id)}})
	}
	return all
}

// runProbe gives each attempt a new client, so that a stall is never due to a client's own state.
func (r *run) runProbe(working context.Context, p probe) {
	attempt := func() error {
		ctx, cancel := context.WithTimeout(working, 15*time.Second)
		defer cancel()
		client := r.client(firstProducer, append(p.options, kgo.WithContext(ctx), kgo.RetryBackoffFn(func(int) time.Duration { return time.Second }))...)
		closeOnce := sync.OnceFunc(client.Close)
		defer closeOnce()
		context.AfterFunc(ctx, closeOnce) // an idempotent produce outlasts its context
		return p.try(ctx, client)
	}
	for ; working.Err() == nil; time.Sleep(5 * time.Second) {
		done := r.cluster.stalls.Watch(p.name)
		for attempt() != nil && working.Err() == nil {
			time.Sleep(time.Second)
		}
		done()
	}
}
