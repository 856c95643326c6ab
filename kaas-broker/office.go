package broker

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/metastore"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/election"
	"github.com/kaas-rs/kaas/kaas-controller/office"
	"github.com/kaas-rs/kaas/kaas-controller/trust"
)

// clusterSlots is how many slots the coordinator of a cluster has: enough that several brokers
// share them evenly. A directory keeps the number that it was made with.
const clusterSlots = 16

// serve is this broker's work as controller of a cluster, for one term of the election.
func (m *member) serve(ctx context.Context, term election.Term) error {
	b := m.broker
	root := b.stores.Cluster.Root()
	if err := trust.MakeKey(root, term.Epoch); err != nil {
		return fmt.Errorf("make the key of the brokers: %w", err)
	}
	slots, err := b.stores.Slots.Create(clusterSlots)
	if err != nil {
		return err
	}
	ledger, err := assignment.Open(root, assignment.Options{
		Epoch: int32(term.Epoch), Controller: b.config.BrokerID,
		Check:   b.stores.Cluster.CheckClaim,
		Import:  func() ([]*assignment.Topic, error) { return metastore.Import(root, b.stores.Data) },
		Publish: m.placement.Apply,
		Logger:  b.log,
	})
	if err != nil {
		return err
	}
	defer ledger.Close()
	if err := m.prepare(ctx, ledger, slots); err != nil {
		return err
	}
	decided, err := b.openPolicies(ledger, b.stores.Cluster.CheckClaim)
	if err != nil {
		return err
	}
	defer decided.Close()
	var dead []int32
	if term.Replaced != election.NoNode {
		dead = []int32{term.Replaced}
	}
	moved := make(arrivals, 1)
	desk := office.New(office.Options{
		Node: b.config.BrokerID, Ledger: ledger, Check: b.stores.Cluster.CheckClaim, Signs: m.signs, Dead: dead, Settled: term.Settled,
		Refuses: b.refuses(), Arrived: moved.hear, Logger: b.log,
	})
	store := metastore.New(m.metadata(ledger, desk))
	b.topics.Set(store)
	defer b.topics.Set(nil)
	b.policies.set(&policyOffice{ledger: decided, applied: func(ctx context.Context) error { return desk.Propagated(ctx, ledger.Current().Version) }})
	defer b.policies.set(nil)
	defer m.server.Open(desk, ledger.Current, decided.Current)()
	m.desk.Store(desk)
	defer m.desk.Store(nil)

	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var work sync.WaitGroup
	defer work.Wait()
	work.Go(func() { cancel(store.Run(ctx)) }) // it returns early when the ledger has ended
	work.Go(func() { cancel(awaitEnd(ctx, decided)) })
	work.Go(func() { b.stores.AwaitClusterDirRefusal(ctx); cancel(nil) })
	work.Go(func() { moved.record(ctx, store, b.log) })
	work.Go(func() { m.controlFormat(ctx, ledger, decided) })
	work.Go(func() { b.elected(ctx, &Term{ledger: ledger, store: store, office: desk}) })
	err = desk.Run(ctx)
	cancel(err)
	return errors.Join(err, ledger.Err(), decided.Err())
}

// prepare makes the slots known, marks the directory as that of a cluster, and clears away what
// only a single broker's assignment may leave open.
func (m *member) prepare(ctx context.Context, ledger *assignment.Ledger, slots int) error {
	_, err := ledger.Change(ctx, func(d *assignment.Draft) error {
		if len(d.Slots()) != slots {
			d.SetSlots(slices.Repeat([]assignment.Partition{nobody}, slots))
		}
		if len(d.Brokers()) == 0 {
			// A single broker keeps off a directory whose assignment names brokers. The office
			// would write that later, when the first records may be there.
			d.SetBrokers([]assignment.Broker{{ID: m.broker.config.BrokerID, State: assignment.Fenced}})
		}
		return nil
	})
	if err != nil {
		return err
	}
	m.broker.retireImported()
	return nil
}

// nobody is a slot that is still to be given to a broker.
var nobody = assignment.Partition{Assigned: assignment.NoBroker, Leader: assignment.NoBroker}

// signs are the signs of life of all brokers.
func (m *member) signs() []office.Sign {
	lives := m.election.Lives()
	signs := make([]office.Sign, len(lives))
	for i, l := range lives {
		signs[i] = office.Sign(l)
	}
	return signs
}

// peerHeartbeat is when another broker last wrote to the cluster directory, as far as this
// controller has heard.
func (m *member) peerHeartbeat() time.Time {
	if desk := m.desk.Load(); desk != nil {
		return desk.PeerHeartbeat()
	}
	return time.Time{}
}

// metadata describes the store of topics of a controller whose cluster has other brokers.
func (m *member) metadata(ledger *assignment.Ledger, desk *office.Office) metastore.Options {
	b := m.broker
	o := b.metadata(ledger)
	o.Place = func(_ *assignment.Draft, t *assignment.Topic, from int32) {
		for i := int(from); i < len(t.Partitions); i++ {
			p := &t.Partitions[i] // which keeps its home
			p.Assigned, p.Leader, p.Epoch, p.Moved, p.Pinned = assignment.NoBroker, assignment.NoBroker, 0, nil, false
		}
	}
	o.Applied = desk.Applied
	o.RoomFor = func(partitions int) error { return b.roomFor(partitions / max(1, m.living())) }
	o.Abandon = func(ctx context.Context, id uuid.UUID) error {
		if err := m.awaitOpened(ctx); err != nil {
			return err
		}
		b.format.AwaitUnbound(ctx, m.http.Load(), ledger.Current(), id)
		return b.partitions.Abandon(ctx, id)
	}
	o.Forget = func(ctx context.Context, topic string, id uuid.UUID) error {
		if err := m.awaitOpened(ctx); err != nil {
			return err
		}
		return b.groups.DeleteTopic(ctx, topic, id)
	}
	return o
}

func (m *member) awaitOpened(ctx context.Context) error {
	select {
	case <-m.opened:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// living is how many brokers may lead partitions.
func (m *member) living() int {
	count := 0
	for _, b := range m.placement.Current().Brokers {
		if b.State == assignment.Alive {
			count++
		}
	}
	return count
}
