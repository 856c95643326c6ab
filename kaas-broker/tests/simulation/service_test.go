package simulation

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-broker/ledger"
)

const (
	serviceWidth = 9
	// A client counts as not served for the whole of an operation that takes longer than promptly.
	promptly = 2 * time.Second
	// When a client waits longer than longWait twice within recurrence, a problem must be listed
	// during the second wait, or at most listingDelay after it.
	longWait     = 5 * time.Second
	recurrence   = 3 * time.Minute
	listingDelay = 15 * time.Second
)

// service is a cluster of three, with clients that measure how well each of its parts serves them.
type service struct {
	*run
	statusFails atomic.Bool // the last kaas status, if an administrator runs it
	work        sync.WaitGroup
	stop        func()

	mu       sync.Mutex
	from     time.Time                // earlier waits do not count as unserved
	unserved map[string]time.Duration // by client
}

func startService(t *testing.T, seed uint64, separateClusterDir bool) *service {
	c := startCluster(t, testcluster.Options{
		Seed: seed, Brokers: 3, SeparateClusterDir: separateClusterDir,
		Settings: []string{"log.segment.bytes=20000", "log.retention.check.interval.ms=60000"},
	})
	s := &service{
		run:      &run{t: t, seed: seed, cluster: c, records: newLedger(t, steady, serviceWidth)},
		unserved: map[string]time.Duration{},
	}
	time.Sleep(10 * time.Second)
	s.create(steady, serviceWidth)
	s.create("transactions", 3)
	s.steadyID = s.topic().ID
	working, endWork := context.WithCancel(context.Background())
	for partition := range int32(serviceWidth) {
		s.work.Go(func() { s.produceTo(working, partition) })
	}
	for interval, probes := range map[time.Duration][]probe{2 * time.Second: s.commitProbes(), 4 * time.Second: transactionProbes(), 10 * time.Second: {topicProbe()}} {
		for _, p := range probes {
			s.work.Go(func() { s.repeat(working, interval, p) })
		}
	}
	s.stop = func() {
		endWork()
		s.work.Wait()
	}
	time.Sleep(30*time.Second + c.Chance(5*time.Second))
	return s
}

// produceTo has a client of its own, because a request for several partitions waits for all.
func (s *service) produceTo(working context.Context, partition int32) {
	client := s.client(firstProducer, kgo.MetadataMaxAge(time.Minute), kgo.MetadataMinAge(250*time.Millisecond), kgo.ProducerLinger(0))
	defer client.Close()
	stamp := ledger.Stamp{Producer: firstProducer}
	s.measure(working, fmt.Sprint("produce to partition ", partition), time.Second, func() {
		record := &kgo.Record{Topic: steady, Partition: partition, Value: []byte(stamp.String())}
		if err := client.ProduceSync(context.Background(), record).FirstErr(); err != nil {
			s.t.Errorf("%s-%d: %v was not taken: %v", steady, partition, stamp, err)
		} else {
			s.records.Acknowledge(partition, record.Offset, stamp)
		}
		stamp.Number++
	})
}

// repeat runs a probe, and replaces its client after each failure.
func (s *service) repeat(working context.Context, interval time.Duration, p probe) {
	connect := func() *kgo.Client {
		return s.client(firstCommitter, append(p.options, kgo.MetadataMaxAge(time.Minute), kgo.RetryBackoffFn(func(int) time.Duration { return 250 * time.Millisecond }))...)
	}
	client := connect()
	defer func() { client.Close() }()
	s.measure(working, p.name, interval, func() {
		for ; working.Err() == nil; time.Sleep(250 * time.Millisecond) {
			ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
			keep := context.AfterFunc(ctx, client.Close) // an idempotent produce outlasts its context
			err := p.try(ctx, client)
			open := keep()
			if cancel(); open && err == nil {
				return
			}
			if s.cluster.Notef("%s: %v", p.name, err); open {
				client.Close()
			}
			client = connect()
		}
	})
}

// measure repeats an operation, and judges how long it takes.
func (s *service) measure(working context.Context, client string, interval time.Duration, operation func()) {
	var lastLongWait time.Time
	var checks sync.WaitGroup
	defer checks.Wait()
	for ; working.Err() == nil; time.Sleep(interval) {
		began, done := time.Now(), make(chan struct{})
		if began.Sub(lastLongWait) < recurrence {
			checks.Go(func() { s.expectListed(client, done) })
		}
		stalled := s.cluster.stalls.Watch(client)
		operation()
		stalled()
		close(done)
		if time.Since(began) > longWait {
			lastLongWait = time.Now()
		}
		if time.Since(began) > promptly {
			s.noteUnserved(client, began)
		}
	}
}

// expectListed wants a problem if the operation that has just begun becomes a long wait.
func (s *service) expectListed(client string, done <-chan struct{}) {
	select {
	case <-done:
		return
	case <-time.After(longWait):
	}
	for deadline := time.Now().Add(listingDelay); !s.statusFails.Load() && !s.cluster.listsProblem(); time.Sleep(time.Second) {
		select {
		case <-done:
		default:
			deadline = time.Now().Add(listingDelay)
		}
		if time.Now().After(deadline) {
			s.t.Errorf("%s: no problem is listed, although %q has waited over %v again", s.cluster.Now(), client, longWait)
			return
		}
	}
}

func (s *service) countFrom(from time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.from = from
	clear(s.unserved)
}

func (s *service) noteUnserved(client string, since time.Time) {
	s.cluster.Notef("%s: waited %v", client, time.Since(since).Round(time.Millisecond))
	s.mu.Lock()
	defer s.mu.Unlock()
	s.unserved[client] += max(0, min(time.Since(since), time.Since(s.from)))
}

// leastServed returns the client that has waited the longest, and its share of served time.
func (s *service) leastServed(of time.Duration) (client string, share float64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for name, d := range s.unserved {
		if d > s.unserved[client] {
			client = name
		}
	}
	return client, 1 - s.unserved[client].Seconds()/of.Seconds()
}

func (s *service) commitProbes() (all []probe) {
	for i := range 6 {
		group := fmt.Sprint("group-", i)
		all = append(all, probe{name: "commit as " + group, try: func(ctx context.Context, client *kgo.Client) error {
			code, err := s.commitOffset(ctx, client, group, time.Now().Unix())
			return cmp.Or(err, kerr.ErrorForCode(code))
		}})
	}
	return all
}

// transactionProbes write to partitions of all brokers, so that their markers use each link.
func transactionProbes() (all []probe) {
	transact := func(ctx context.Context, client *kgo.Client) error {
		if err := client.BeginTransaction(); err != nil {
			return err
		}
		var records []*kgo.Record
		for partition := range int32(3) {
			records = append(records, &kgo.Record{Topic: "transactions", Partition: partition})
		}
		if err := client.ProduceSync(ctx, records...).FirstErr(); err != nil {
			return err
		}
		return client.EndTransaction(ctx, kgo.TryCommit)
	}
	for i := range 4 {
		id := fmt.Sprint("writer-", i)
		all = append(all, probe{"transact as " + id, transact, []kgo.Opt{kgo.TransactionalID(id)}})
	}
	return all
}

func topicProbe() probe {
	number := 0
	return probe{name: "create and delete a topic", try: func(ctx context.Context, client *kgo.Client) error {
		number++
		name := fmt.Sprint("probe-", number)
		_, err := kadm.NewClient(client).CreateTopic(ctx, 1, 1, nil, name)
		if err == nil || errors.Is(err, kerr.TopicAlreadyExists) {
			_, err = kadm.NewClient(client).DeleteTopic(ctx, name)
		}
		if errors.Is(err, kerr.UnknownTopicOrPartition) { // the response to an earlier attempt was lost
			return nil
		}
		return err
	}}
}
