package upgrade

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
)

const (
	serviceTopic = "served"
	serviceWidth = 6
)

// promptly is the longest that an operation may take while its client counts as served.
var promptly = harness.ScaleTimeout(3 * time.Second)

// service is clients that use every broker, each link and several coordinators.
type service struct {
	t         *testing.T
	bootstrap []string

	mu      sync.Mutex
	began   map[string]time.Time // of each client's operation under way
	waited  string               // the client whose long wait has ended last
	endedAt time.Time
}

type operation func(context.Context, *kgo.Client) error

// startService returns when each client has succeeded once. They work until the test ends.
func startService(t *testing.T, bootstrap string) *service {
	t.Helper()
	s := &service{t: t, bootstrap: strings.Split(bootstrap, ","), began: map[string]time.Time{}}
	topic, err := kadm.NewClient(connect(t, bootstrap).kafka).CreateTopic(t.Context(), serviceWidth, 1, nil, serviceTopic)
	must.Succeed(t, err)
	var working, starting sync.WaitGroup
	t.Cleanup(working.Wait)
	start := func(name string, try operation, options ...kgo.Opt) {
		starting.Add(1)
		working.Go(func() { s.repeat(name, try, sync.OnceFunc(starting.Done), options) })
	}
	start("producer", s.produce())
	for i := range 3 {
		name := fmt.Sprint("writer-", i)
		start(name, transact, kgo.TransactionalID(name))
		group := fmt.Sprint("group-", i)
		start(group, commit(group, topic.ID))
	}
	starting.Wait()
	return s
}

func recordForEachPartition() (records []*kgo.Record) {
	for partition := range int32(serviceWidth) {
		records = append(records, &kgo.Record{Topic: serviceTopic, Partition: partition})
	}
	return records
}

// produce fails the test if an offset is acknowledged twice, as after the loss of a record.
func (s *service) produce() operation {
	var next [serviceWidth]int64
	return func(ctx context.Context, client *kgo.Client) error {
		results := client.ProduceSync(ctx, recordForEachPartition()...)
		for _, result := range results {
			if r := result.Record; result.Err == nil {
				if r.Offset < next[r.Partition] {
					s.t.Errorf("partition %d: offset %d is acknowledged after %d", r.Partition, r.Offset, next[r.Partition]-1)
				}
				next[r.Partition] = r.Offset + 1
			}
		}
		return results.FirstErr()
	}
}

// commit asks only the coordinator, as a consumer does. kadm would first ask the next broker in turn
// for Metadata, and so wait for the sick one although that leads nothing.
func commit(group string, topic kadm.TopicID) operation {
	return func(ctx context.Context, client *kgo.Client) error {
		request := kmsg.NewPtrOffsetCommitRequest()
		request.Group, request.Topics = group, []kmsg.OffsetCommitRequestTopic{{
			Topic: serviceTopic, TopicID: topic, Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Offset: 1, LeaderEpoch: -1}},
		}}
		response, err := request.RequestWith(ctx, client)
		if err != nil {
			return err
		}
		return kerr.ErrorForCode(response.Topics[0].Partitions[0].ErrorCode)
	}
}

func transact(ctx context.Context, client *kgo.Client) error {
	if err := client.BeginTransaction(); err != nil {
		return err
	}
	if err := client.ProduceSync(ctx, recordForEachPartition()...).FirstErr(); err != nil {
		return err
	}
	return client.EndTransaction(ctx, kgo.TryCommit)
}

// repeat replaces its client after each failure. An operation lasts until an attempt succeeds.
func (s *service) repeat(name string, try operation, started func(), options []kgo.Opt) {
	defer started()
	options = append(options, kgo.SeedBrokers(s.bootstrap...), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.MetadataMinAge(time.Second/4))
	s.begin(name)
	for ctx := s.t.Context(); ctx.Err() == nil; time.Sleep(time.Second / 4) {
		client, err := kgo.NewClient(options...)
		if err != nil {
			s.t.Error(err)
			return
		}
		for attempt(ctx, client, try) == nil {
			s.end(name)
			started()
			time.Sleep(time.Second)
			s.begin(name)
		}
		client.Close()
	}
}

func attempt(ctx context.Context, client *kgo.Client, try operation) error {
	ctx, cancel := context.WithTimeout(ctx, timeout/2)
	defer cancel()
	defer context.AfterFunc(ctx, client.Close)() // an idempotent produce outlasts its context
	return cmp.Or(try(ctx, client), ctx.Err())
}

func (s *service) begin(client string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.began[client] = time.Now()
}

func (s *service) end(client string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if time.Since(s.began[client]) > promptly {
		s.waited, s.endedAt = client, time.Now()
	}
	delete(s.began, client)
}

// lastWait returns the latest time at which a client was not served.
func (s *service) lastWait() (client string, at time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for client, began := range s.began {
		if time.Since(began) > promptly {
			return client, time.Now()
		}
	}
	return s.waited, s.endedAt
}
