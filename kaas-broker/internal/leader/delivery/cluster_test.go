package delivery_test

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/delivery"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/peer"
	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-coordinator/group"
	"github.com/kaas-rs/kaas/kaas-coordinator/offset"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// member is a broker as far as transactions go: it leads some slots and partitions of a directory
// that it shares, and reaches the others over HTTP.
type member struct {
	delivery.Local
	*coordinator.Coordinator
	peer.Appender // not called
	filesystem    vfs.FS
	engine        *storage.Engine
	slots         map[int]bool
}

func (m *member) Release(context.Context, peer.Key, int32) error { return errors.ErrUnsupported }

func (m *member) Forward(context.Context, peer.Request) ([]byte, error) {
	return nil, errors.ErrUnsupported
}

func (m *member) Reach(context.Context, int32, string) (string, error) {
	return "", errors.ErrUnsupported
}

// Acquire implements coordinator.Source.
func (m *member) Acquire(ctx context.Context, number int) (*storage.Partition, error) {
	if !m.slots[number] {
		<-ctx.Done()
		return nil, context.Cause(ctx)
	}
	dir, err := m.filesystem.OpenDir("__coordinator/" + slot.DirName(number))
	if err != nil {
		return nil, err
	}
	return m.engine.Take(ctx, dir, storage.TakeOptions{Label: slot.DirName(number), Config: slot.Config()})
}

type producerIDs struct{ last atomic.Int64 }

func (p *producerIDs) Next(context.Context) (int64, error) { return p.last.Add(1), nil }

// startMember starts broker node and enters what it leads.
func startMember(t *testing.T, filesystem vfs.FS, node int32, know *leaders, led partitions, slots ...int) *member {
	t.Helper()
	m := &member{Local: delivery.Local{Partitions: led}, filesystem: filesystem, engine: newEngine(t), slots: map[int]bool{}}
	mux := http.NewServeMux()
	server := httptest.NewServer(mux)
	for _, number := range slots {
		m.slots[number] = true
		know.lead(peer.Key{Partition: int32(number)}, delivery.Leader{Node: node, Address: server.Listener.Addr().String()})
	}
	for key := range led {
		know.lead(key, delivery.Leader{Node: node, Address: server.Listener.Addr().String()})
	}
	client := peer.NewClient(peer.ClientOptions{HTTP: server.Client(), Plain: true})
	m.Coordinator = coordinator.New(coordinator.Options{
		Source: m, ProducerIDs: &producerIDs{},
		Delivery: delivery.Markers{Self: node, Leaders: know, Local: m.Local, Remote: client.At},
		Peers:    delivery.Slots{Self: node, Count: slot.DefaultCount, Leaders: know, Remote: client.At},
	})
	mux.Handle(peer.NewHandler(m))
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { _ = m.Run(ctx) })
	t.Cleanup(func() {
		cancel()
		running.Wait()
		server.Close()
		must.Succeed(t, m.engine.Close())
	})
	return m
}

// TestTransactionOverTwoBrokers has the transaction at one broker, and the group and a partition at
// the other.
func TestTransactionOverTwoBrokers(t *testing.T) {
	filesystem := vfs.NewMem(64 << 20)
	must.Succeed(t, filesystem.MkdirAll("__coordinator"))
	slots, err := filesystem.OpenDir("__coordinator")
	must.Succeed(t, err)
	_, err = slot.EnsureSlots(slots, slot.DefaultCount, 0)
	must.Succeed(t, err)
	must.Succeed(t, slots.Close())
	volume, topic := topicOn(t, filesystem, 2)
	engine := newEngine(t)
	first, second := partitions{}, partitions{}
	logs := []*storage.Partition{first.take(t, engine, volume, topic, 0), second.take(t, engine, volume, topic, 1)}
	defer engine.Close()

	know := &leaders{led: map[peer.Key]delivery.Leader{}}
	home := slot.Of("tx", slot.DefaultCount)
	var others []int
	for number := range slot.DefaultCount {
		if number != home {
			others = append(others, number)
		}
	}
	transactions := startMember(t, filesystem, 1, know, first, home)
	groups := startMember(t, filesystem, 2, know, second, others...)
	const consumers = "g"
	for transactions.Status("tx") != nil || groups.Status(consumers) != nil {
		time.Sleep(time.Millisecond)
	}

	ctx := t.Context()
	producer, err := transactions.InitProducerID(ctx, "tx", coordinator.InitProducer{Timeout: time.Minute, Producer: coordinator.Producer{ID: -1, Epoch: -1}})
	must.Succeed(t, err)
	both := []coordinator.TransactionPartition{in("t", topic.ID, 0), in("t", topic.ID, 1)}
	var slowest time.Duration
	for n := range int32(20) {
		must.Succeed(t, untilMarked(func() error { return transactions.AddPartitions(ctx, "tx", producer, both) }))
		must.Succeed(t, transactions.AddOffsets(ctx, "tx", producer, consumers))
		results, err := groups.VerifyPartitions(ctx, "tx", producer, both[1:])
		must.Succeed(t, errors.Join(append(results, err)...))
		for _, log := range logs {
			write(t, log, producer, n)
		}
		results, err = groups.StageOffsets(ctx, consumers, coordinator.StageRequest{
			TransactionalID: "tx", Producer: producer, Identity: group.Identity{Generation: -1},
			Offsets: []coordinator.CommitOffset{{Partition: offset.Partition{Topic: "in"}, Offset: int64(n), LeaderEpoch: -1, CommitTime: -1}},
		})
		must.Succeed(t, errors.Join(append(results, err)...))
		must.Succeed(t, transactions.EndTransaction(ctx, "tx", producer, true))
		began := time.Now()
		must.Succeed(t, untilMarked(func() error { return transactions.EndTransaction(ctx, "tx", producer, true) }))
		slowest = max(slowest, time.Since(began))
		for i, log := range logs {
			if got := log.Offsets(); got.LastStable != got.LogEnd || got.LogEnd != int64(2*n+2) {
				t.Errorf("partition %d after transaction %d: %+v", i, n, got)
			}
		}
		fetched, err := groups.Fetch(ctx, consumers, coordinator.FetchRequest{RequireStable: true, Partitions: []offset.Partition{{Topic: "in"}}})
		must.Succeed(t, err)
		if fetched[0].Err != nil || fetched[0].Offset != int64(n) {
			t.Errorf("after transaction %d the group is at %+v", n, fetched[0])
		}
	}
	t.Logf("the slowest was visible after %v", slowest)
}

// untilMarked asks until the markers of the last transaction are placed. Each attempt waits for
// them.
func untilMarked(ask func() error) error {
	for {
		if err := ask(); !errors.Is(err, coordinator.ErrConcurrentTransactions) {
			return err
		}
	}
}
