package broker_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func (f *fixture) endTransaction(producer *kgo.Client, outcome kgo.TransactionEndTry) {
	ctx, cancel := context.WithTimeout(f.t.Context(), time.Minute)
	defer cancel()
	if err := producer.EndTransaction(ctx, outcome); err != nil {
		f.t.Errorf("end the transaction: %v", err)
	}
}

// expectUnblocked commits a transaction in another topic. That needs all markers of the last one.
func (f *fixture) expectUnblocked(producer *kgo.Client) {
	f.t.Helper()
	must.Succeed(f.t, f.nodes[len(f.nodes)-1].CreateTopic(f.t.Context(), "other", 1, nil))
	must.Succeed(f.t, producer.BeginTransaction())
	ctx, cancel := context.WithTimeout(f.t.Context(), time.Minute)
	defer cancel()
	must.Succeed(f.t, producer.ProduceSync(ctx, &kgo.Record{Topic: "other"}).FirstErr())
	f.endTransaction(producer, kgo.TryCommit)
}

// expectCommitted appends a record, which an open transaction would hide, and reads partition 0.
func (f *fixture) expectCommitted(want ...string) {
	f.t.Helper()
	f.produce(f.nodes[len(f.nodes)-1])
	if got, want := f.readCommitted(), append(want, "order"); !slices.Equal(got, want) {
		f.t.Errorf("consumers read %q, want %q", got, want)
	}
}

// slowDownOrders makes each file call in the topic's directory take 10 ms.
func (f *fixture) slowDownOrders() {
	f.disturb(func(op vfs.Op) error {
		if !op.After && strings.Contains(op.Path, "orders") {
			time.Sleep(10 * time.Millisecond)
		}
		return nil
	}, f.nodes...)
}

func TestTransactionsEndTogetherInASoftDeletedTopic(t *testing.T) {
	playCluster(t, 3, nil, func(f *fixture) {
		controller, _ := f.roles()
		var producers []*kgo.Client
		for i := range 7 {
			producer := f.transactional(fmt.Sprint("payments-", i))
			defer producer.Close()
			f.begin(producer, fmt.Sprint(i))
			producers = append(producers, producer)
		}
		f.slowDownOrders()
		f.keep(controller)
		var ending sync.WaitGroup
		for i, producer := range producers[:6] {
			ending.Go(func() { f.endTransaction(producer, i%2 == 0) })
		}
		ending.Wait()
		successor := f.transactional("payments-6")
		defer successor.Close()
		f.expectUnblocked(successor) // which fences the last producer
		time.Sleep(30 * time.Second)
		f.restore(controller)
		f.expectCommitted("0", "2", "4")
	})
}

func TestUndeletionRacesWithMarkers(t *testing.T) {
	testtier.Change(t)
	for brokers := 1; brokers <= 2; brokers++ {
		for delay := time.Duration(0); delay < time.Second; delay = 2*delay + 15*time.Millisecond {
			t.Run(fmt.Sprintf("%d brokers after %v", brokers, delay), func(t *testing.T) {
				playCluster(t, brokers, func(f *fixture) { f.options.Single = brokers == 1 }, func(f *fixture) {
					controller := f.activeController()
					producer := f.transactional("payments")
					defer producer.Close()
					f.begin(producer, "committed")
					f.slowDownOrders()
					f.keep(controller)
					var ending sync.WaitGroup
					ending.Go(func() { f.endTransaction(producer, kgo.TryCommit) })
					time.Sleep(delay)
					f.restore(controller)
					ending.Wait()
					f.begin(producer, "aborted")
					f.endTransaction(producer, kgo.TryAbort)
					f.expectCommitted("committed")
				})
			})
		}
	}
}

func TestMarkersOfASoftDeletedTopicOutlastStorageErrors(t *testing.T) {
	for _, errno := range []error{syscall.EIO, syscall.ENOSPC} {
		t.Run(errno.Error(), func(t *testing.T) {
			playCluster(t, 1, nil, func(f *fixture) {
				producer := f.transactional("payments")
				defer producer.Close()
				f.begin(producer, "committed")
				f.keep(f.nodes[0])
				time.Sleep(time.Second)
				until := time.Now().Add(3 * time.Second)
				f.disturb(func(op vfs.Op) error {
					if strings.Contains(op.Path, "orders") && time.Now().Before(until) {
						return errno
					}
					return nil
				}, f.nodes...)
				f.endTransaction(producer, kgo.TryCommit)
				time.Sleep(time.Minute)
				f.expectUnblocked(producer)
				f.restore(f.nodes[0])
				f.expectCommitted("committed")
			})
		})
	}
}

func TestSoftDeletedTopicExpiresWhileMarkersAreWritten(t *testing.T) {
	playCluster(t, 1, nil, func(f *fixture) {
		producer := f.transactional("payments")
		defer producer.Close()
		f.begin(producer, "expired")
		term := f.nodes[0].term.Load()
		must.Succeed(f.t, term.Keep(f.t.Context(), term.Assignment().Topics()[0].ID, time.Second))
		time.Sleep(900 * time.Millisecond)
		f.slowDownOrders()
		f.endTransaction(producer, kgo.TryCommit)
		f.expectUnblocked(producer)
		time.Sleep(time.Minute)
		f.eachPath(`^orders/.+`, func(_ vfs.Dir, e vfs.Entry) { f.t.Errorf("%s is left", e.Name) })
	})
}

func TestControllerFailsWhileMarkersOfASoftDeletedTopicAreWritten(t *testing.T) {
	testtier.Change(t)
	playCluster(t, 3, nil, func(f *fixture) {
		controller, _ := f.roles()
		producer := f.transactional("payments")
		defer producer.Close()
		f.begin(producer, "committed")
		f.slowDownOrders()
		f.keep(controller)
		var ending sync.WaitGroup
		ending.Go(func() { f.endTransaction(producer, kgo.TryCommit) })
		time.Sleep(100 * time.Millisecond)
		controller.process.Kill()
		ending.Wait()
		time.Sleep(time.Minute)
		f.restore(f.activeController())
		f.expectCommitted("committed")
	})
}

func TestDamagedSoftDeletedTopicBlocksNoProducer(t *testing.T) {
	playCluster(t, 1, nil, func(f *fixture) {
		producer := f.transactional("payments")
		defer producer.Close()
		f.begin(producer, "lost")
		f.keep(f.nodes[0])
		time.Sleep(time.Second)
		f.removePaths(`orders.*/manifest\.`)
		f.endTransaction(producer, kgo.TryCommit)
		f.expectUnblocked(producer)
	})
}
