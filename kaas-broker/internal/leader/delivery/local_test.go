package delivery_test

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/delivery"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/peer"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/topicdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

// partitions are open logs.
type partitions map[peer.Key]*storage.Partition

func (p partitions) Partition(topic uuid.UUID, index int32) (*storage.Partition, error) {
	if found := p[peer.Key{Topic: topic, Partition: index}]; found != nil {
		return found, nil
	}
	return nil, &peer.NotHereError{Leader: -1}
}

// topicOn makes a topic on a file system.
func topicOn(t *testing.T, filesystem vfs.FS, count int32) (*storage.Volume, topicdir.Topic) {
	t.Helper()
	volume, err := storage.OpenVolume(filesystem, storage.VolumeOptions{ClusterID: "cluster", ID: "default"})
	must.Succeed(t, err)
	topic := topicdir.Topic{Name: "t", ID: uuid.New(), Partitions: count}
	must.Succeed(t, topicdir.Create(context.Background(), volume, topic, 0, 0))
	return volume, topic
}

// take opens a partition of a topic, fencing any earlier leader.
func (p partitions) take(t *testing.T, engine *storage.Engine, volume *storage.Volume, topic topicdir.Topic, index int32) *storage.Partition {
	t.Helper()
	dir, err := topicdir.OpenPartition(volume, topic, index, 0)
	must.Succeed(t, err)
	c := storage.DefaultConfig()
	c.VerifyTransactions = false
	taken, err := engine.Take(context.Background(), dir, storage.TakeOptions{Label: fmt.Sprintf("t-%d", index), Volume: volume, Config: c})
	must.Succeed(t, err)
	p[peer.Key{Topic: topic.ID, Partition: index}] = taken
	return taken
}

// write appends a record of a transaction.
func write(t *testing.T, p *storage.Partition, producer coordinator.Producer, sequence int32) {
	t.Helper()
	builder := batch.NewBuilder()
	builder.ProducerID, builder.ProducerEpoch, builder.BaseSequence, builder.Transactional = producer.ID, producer.Epoch, sequence, true
	builder.Add(1, []byte("key"), []byte("value"))
	data, err := builder.Build()
	must.Succeed(t, err)
	ticket, err := p.Append(data, storage.AppendOptions{})
	must.Succeed(t, err)
	must.Succeed(t, ticket.WaitDurable(context.Background()))
}

func newEngine(t *testing.T) *storage.Engine {
	t.Helper()
	engine, err := storage.NewEngine(storage.Options{RetentionInterval: -1})
	must.Succeed(t, err)
	return engine
}

func TestLocalMarkers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		volume, topic := topicOn(t, vfs.NewMem(64<<20), 2)
		engine := newEngine(t)
		led := partitions{}
		first := led.take(t, engine, volume, topic, 0)
		producer := coordinator.Producer{ID: 7}
		write(t, first, producer, 0)
		marker := coordinator.Marker{ProducerID: producer.ID, Commit: true, Identity: 3}
		local := delivery.Local{Partitions: led}
		for range 2 { // a repeat changes nothing
			errs := local.WriteMarkers(context.Background(), marker, []coordinator.TransactionPartition{in("t", topic.ID, 0), in("t", topic.ID, 1)})
			if errs[0] != nil || !errors.Is(errs[1], peer.ErrNotHere) {
				t.Errorf("answered %v", errs)
			}
			if got := first.Offsets(); got.LogEnd != 2 || got.LastStable != 2 {
				t.Errorf("the log is %+v", got)
			}
		}
		must.Succeed(t, engine.Close())
	})
}

// An administrator has ended the transaction with a later epoch. That counts once it is durable.
func TestMarkerAfterAnAdministrator(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var hold atomic.Pointer[chan error]
		fault := faultfs.NewFault(vfs.NewMem(64<<20), func(op vfs.Op) error {
			if held := hold.Load(); held != nil && op.Kind == vfs.OpSync && !op.After {
				return <-*held
			}
			return nil
		})
		volume, topic := topicOn(t, fault, 2)
		engine := newEngine(t)
		led := partitions{}
		local := delivery.Local{Partitions: led}
		disk := errors.New("disk is broken")
		for index, want := range []error{nil, disk} {
			p := led.take(t, engine, volume, topic, int32(index))
			write(t, p, coordinator.Producer{ID: 7}, 0)
			syncs := make(chan error)
			hold.Store(&syncs)
			_, err := p.AppendMarker(storage.MarkerAppend{ProducerID: 7, Epoch: 1})
			must.Succeed(t, err)
			answer := make(chan error, 1)
			go func() {
				answer <- local.WriteMarkers(context.Background(), coordinator.Marker{ProducerID: 7, Commit: true}, []coordinator.TransactionPartition{in("t", topic.ID, int32(index))})[0]
			}()
			synctest.Wait()
			select {
			case err := <-answer:
				t.Errorf("answered %v before anything was durable", err)
				answer <- err
			default:
			}
			hold.Store(nil)
			syncs <- want
			if err := <-answer; !errors.Is(err, want) {
				t.Errorf("answered %v, want %v", err, want)
			}
		}
		must.Succeed(t, engine.Close())
	})
}
