package broker_test

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cluster"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func (f *fixture) transactional(id string) *kgo.Client {
	return f.client(f.nodes[len(f.nodes)-1], kgo.TransactionalID(id), kgo.TransactionTimeout(2*time.Minute),
		kgo.DefaultProduceTopic("orders"), kgo.RecordPartitioner(kgo.ManualPartitioner()))
}

// begin opens a transaction with one record in each partition of the topic.
func (f *fixture) begin(producer *kgo.Client, value string) {
	f.t.Helper()
	must.Succeed(f.t, producer.BeginTransaction())
	var records []*kgo.Record
	for partition := range int32(testPartitions) {
		records = append(records, &kgo.Record{Partition: partition, Value: []byte(value)})
	}
	ctx, cancel := context.WithTimeout(f.t.Context(), 2*time.Minute)
	defer cancel()
	must.Succeed(f.t, producer.ProduceSync(ctx, records...).FirstErr())
}

// readCommitted returns the values that a read_committed consumer gets of partition 0.
func (f *fixture) readCommitted() (values []string) {
	consumer := f.client(f.nodes[len(f.nodes)-1], kgo.FetchIsolationLevel(kgo.ReadCommitted()),
		kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{"orders": {0: kgo.NewOffset().AtStart()}}))
	defer consumer.Close()
	ctx, cancel := context.WithTimeout(f.t.Context(), 30*time.Second)
	defer cancel()
	for ctx.Err() == nil {
		consumer.PollFetches(ctx).EachRecord(func(r *kgo.Record) { values = append(values, string(r.Value)) })
	}
	return values
}

func TestSlowSyncsOnlyDelay(t *testing.T) {
	testtier.Change(t)
	testtier.NightlyWithRace(t)
	for _, delay := range []time.Duration{2 * time.Second, 5 * time.Second} {
		t.Run(fmt.Sprint(delay), func(t *testing.T) {
			playCluster(t, 3, nil, func(f *fixture) {
				f.disturb(func(op vfs.Op) error {
					if !op.After && (op.Kind == vfs.OpSync || op.Kind == vfs.OpSyncDir) {
						time.Sleep(delay)
					}
					return nil
				}, f.nodes...)
				defer f.disturb(func(vfs.Op) error { return nil }, f.nodes...)
				eventually := func(what string, attempt func() error) {
					began := time.Now()
					for err := attempt(); err != nil; err = attempt() {
						if time.Sleep(time.Second); time.Since(began) > 10*time.Minute {
							f.t.Fatalf("%s: %v", what, err)
						}
					}
					f.t.Log(what, time.Since(began))
				}
				commit := func(value string) {
					producer := f.transactional("payments")
					defer producer.Close()
					began := time.Now()
					// If the first batches had to retry this, all but one would wait for a mutex of
					// franz-go, which stops virtual time.
					eventually("get a producer id", func() error {
						_, _, err := producer.ProducerID(f.t.Context())
						return err
					})
					f.begin(producer, value)
					must.Succeed(f.t, producer.EndTransaction(f.t.Context(), kgo.TryCommit))
					f.t.Log("commit", time.Since(began))
				}
				commit("first")
				// The request may time out. The failover below counts the topic's partitions.
				f.t.Log("create a topic:", f.nodes[1].CreateTopic(f.t.Context(), "more", 3, nil))
				f.nodes[0].process.Kill()
				eventually("fail over", func() error {
					if a, b := f.nodes[1].Report(), f.nodes[2].Report(); a.PartitionsLed+b.PartitionsLed != testPartitions+3 || a.SlotsLed+b.SlotsLed != cluster.DefaultSlots {
						return fmt.Errorf("%+v, %+v", a, b)
					}
					return nil
				})
				f.startAgain(f.nodes[0])
				commit("second")
				if values := f.readCommitted(); !slices.Equal(values, []string{"first", "second"}) {
					f.t.Errorf("consumers read %q", values)
				}
			})
		})
	}
}
