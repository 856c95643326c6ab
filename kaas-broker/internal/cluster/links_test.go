package cluster_test

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

// transact commits a record in each partition, and an offset.
func transact(ctx context.Context, client *kgo.Client, id string) error {
	if err := client.BeginTransaction(); err != nil {
		return err
	}
	var records []*kgo.Record
	for partition := range int32(partitions) {
		records = append(records, &kgo.Record{Topic: "orders", Partition: partition})
	}
	if err := client.ProduceSync(ctx, records...).FirstErr(); err != nil {
		return err
	}
	producer, epoch, err := client.ProducerID(ctx)
	if err != nil {
		return err
	}
	group := "group of " + id
	if _, err := client.Request(ctx, &kmsg.AddOffsetsToTxnRequest{TransactionalID: id, ProducerID: producer, ProducerEpoch: epoch, Group: group}); err != nil {
		return err
	}
	response, err := (&kmsg.TxnOffsetCommitRequest{
		TransactionalID: id, ProducerID: producer, ProducerEpoch: epoch, Group: group, Generation: -1,
		Topics: []kmsg.TxnOffsetCommitRequestTopic{{Topic: "orders", Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{{LeaderEpoch: -1}}}},
	}).RequestWith(ctx, client)
	if err != nil {
		return err
	}
	return cmp.Or(kerr.ErrorForCode(response.Topics[0].Partitions[0].ErrorCode), client.EndTransaction(ctx, kgo.TryCommit))
}

// longestTransaction runs a producer for each broker for d, and returns the longest time until a commit.
func (s *scene) longestTransaction(d time.Duration, meanwhile func()) time.Duration {
	const rest = 4 * time.Second
	ctx, longest := s.within(d), make([]time.Duration, s.Size())
	var producers sync.WaitGroup
	for i := range longest {
		id := fmt.Sprint("standby-", i)
		if s.leads(i + 1) {
			id = s.coordinatedBy(i + 1)
		}
		producers.Go(func() {
			began := time.Now()
			for ctx.Err() == nil {
				client := s.client(kgo.TransactionalID(id), kgo.RecordPartitioner(kgo.ManualPartitioner()),
					kgo.MetadataMinAge(time.Second), kgo.WithContext(ctx))
				closeOnce := sync.OnceFunc(client.Close)
				stop := context.AfterFunc(ctx, closeOnce) // an idempotent produce outlasts its context
				for ctx.Err() == nil && transact(ctx, client, id) == nil {
					longest[i] = max(longest[i], time.Since(began))
					time.Sleep(rest)
					began = time.Now()
				}
				stop()
				closeOnce()
				time.Sleep(time.Second)
			}
			longest[i] = max(longest[i], time.Since(began))
		})
	}
	meanwhile()
	producers.Wait()
	return slices.Max(longest)
}

func TestTransactionsOutlastABrokenLink(t *testing.T) {
	testtier.Change(t)
	type fault = testcluster.Fault
	for name, test := range map[string]struct {
		brokers int
		cut     func(s *scene) fault
	}{
		"between two brokers":      {3, func(s *scene) fault { return s.Cut(s.others[0], s.others[1]) }},
		"to the controller":        {3, func(s *scene) fault { return s.Cut(s.others[0], s.controller) }},
		"from the controller":      {3, func(s *scene) fault { return s.Cut(s.controller, s.others[0]) }},
		"to a controller of two":   {2, func(s *scene) fault { return s.Cut(s.others[0], s.controller) }},
		"from a controller of two": {2, func(s *scene) fault { return s.Cut(s.controller, s.others[0]) }},
		"all of a broker":          {3, func(s *scene) fault { return s.isolate(s.others[0]) }},
		"all of the controller":    {3, func(s *scene) fault { return s.isolate(s.controller) }},
		"all to a broker": {3, func(s *scene) fault {
			return testcluster.All(s.Cut(s.controller, s.others[0]), s.Cut(s.others[1], s.others[0]))
		}},
		"all from the controller": {3, func(s *scene) fault {
			return testcluster.All(s.Cut(s.controller, s.others[0]), s.Cut(s.controller, s.others[1]))
		}},
	} {
		t.Run(name, func(t *testing.T) {
			if name != "to the controller" {
				testtier.NightlyWithRace(t)
			}
			play(t, testcluster.Options{Brokers: test.brokers}, func(s *scene) {
				before, heal := s.leaders(), func() {}
				longest := s.longestTransaction(45*time.Second, func() {
					time.Sleep(5 * time.Second)
					heal = s.Inject(test.cut(s))
				})
				s.t.Log(longest)
				if longest > 30*time.Second {
					s.t.Errorf("a transaction took %v; leaders %v, before %v", longest, s.leaders(), before)
				}
				if !s.lists(declare.BrokerUnreachable) {
					s.t.Errorf("problems: %+v", s.Problems())
				}
				heal()
				time.Sleep(20 * time.Second)
				if s.lists(declare.BrokerUnreachable) || len(slices.Compact(slices.Sorted(slices.Values(s.leaders())))) != test.brokers {
					s.t.Errorf("after the repair: leaders %v, problems %+v", s.leaders(), s.Problems())
				}
			})
		})
	}
}

func TestFlappingLinkIsAvoidedAndStaysListed(t *testing.T) {
	testtier.Change(t)
	testtier.NightlyWithRace(t)
	for _, cycle := range [][2]time.Duration{{14 * time.Second, 8 * time.Second}, {7 * time.Second, 3500 * time.Millisecond}} {
		play(t, testcluster.Options{Brokers: 3}, func(s *scene) {
			heal := s.Cycle(testcluster.All(s.Cut(s.others[0], s.others[1]), s.Cut(s.others[1], s.others[0])), cycle[0], cycle[1])
			time.Sleep(time.Minute)
			before := s.leaders()
			longest := s.longestTransaction(30*time.Second, func() {
				for range 30 {
					if time.Sleep(time.Second); !s.lists(declare.BrokerUnreachable) {
						s.t.Errorf("%v: at %v, the problems are %+v", cycle, s.Elapsed(), s.Problems())
						return
					}
				}
			})
			if longest > 2*time.Second || !slices.Equal(before, s.leaders()) {
				s.t.Errorf("%v: a transaction took %v; leaders %v, before %v", cycle, longest, s.leaders(), before)
			}
			heal()
			if time.Sleep(time.Minute); len(s.Problems()) > 0 {
				s.t.Errorf("%v: after the repair: %+v", cycle, s.Problems())
			}
		})
	}
}

func TestBrokerThatKeepsDroppingOutLosesItsPartitions(t *testing.T) {
	testtier.Change(t)
	testtier.NightlyWithRace(t)
	freeze := func(s *scene, node int) testcluster.Fault { return s.Process(node).Freeze }
	unplug := func(s *scene, node int) testcluster.Fault {
		return testcluster.All(s.isolate(node), s.Cut(testcluster.Clients, node))
	}
	for name, test := range map[string]struct {
		brokers    int
		controller bool
		fault      func(*scene, int) testcluster.Fault
		period, on time.Duration
	}{
		"frozen for 5 s":                   {3, false, freeze, 17 * time.Second, 5 * time.Second},
		"one of two is frozen for 5 s":     {2, false, freeze, 17 * time.Second, 5 * time.Second},
		"the controller is frozen for 5 s": {3, true, freeze, 17 * time.Second, 5 * time.Second},
		"frozen too briefly for a fence":   {3, false, freeze, 6 * time.Second, 1900 * time.Millisecond},
		"its network fails for 4 s":        {3, false, unplug, 9 * time.Second, 4 * time.Second},
		"the controller's fails for 2.5 s": {3, true, unplug, 9 * time.Second, 2500 * time.Millisecond},
	} {
		t.Run(name, func(t *testing.T) {
			play(t, testcluster.Options{Brokers: test.brokers}, func(s *scene) {
				sick := s.others[0]
				if test.controller {
					sick = s.controller
				}
				heal := s.Cycle(test.fault(s, sick), test.period, test.on)
				time.Sleep(70 * time.Second)
				before := s.leaders()
				for range 40 {
					if time.Sleep(time.Second); s.leads(sick) || !slices.Equal(before, s.leaders()) {
						s.t.Fatalf("at %v, broker %d is sick, and the leaders are %v, before %v", s.Elapsed(), sick, s.leaders(), before)
					}
				}
				if heal(); test.period != 6*time.Second {
					return // one case shows the return, which takes a whole window
				}
				if time.Sleep(6 * time.Minute); !s.leads(sick) {
					s.t.Errorf("the broker has recovered, and leads nothing: %+v", s.assignment().Brokers)
				}
			})
		})
	}
}
