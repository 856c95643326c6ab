package cluster

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/evidence"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cluster/mirror"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/journals"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/stores"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/delivery"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/placement"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/metastore"
	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/election"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
	"github.com/kaas-rs/kaas/kaas-controller/trust"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
)

// DefaultSlots is the number of coordinator slots in a new cluster.
const DefaultSlots = stores.ClusterSlots

// serveTerm runs the controller for one term of the election.
func (m *membership) serveTerm(ctx context.Context, elected election.Term) error {
	if err := m.options.Stores.CheckLock(); err != nil {
		return err
	}
	if err := trust.MakeKey(m.options.Stores.Cluster.Root(), elected.Epoch); err != nil {
		return fmt.Errorf("make the key of the brokers: %w", err)
	}
	slots, err := m.options.Stores.Slots.Create(DefaultSlots)
	if err != nil {
		return err
	}
	brokers := &clusterBrokers{self: m, elected: elected, slots: slots, stopped: make(chan struct{})}
	term, err := m.controller.Begin(ctx, elected.Epoch, m.options.withFullVolume(brokers))
	if err != nil {
		return err
	}
	defer term.End()
	return term.Run(ctx)
}

// clusterBrokers is control.Brokers for one term in a cluster. An active.Controller keeps the brokers'
// sessions, and assigns the partitions.
type clusterBrokers struct {
	self    *membership
	elected election.Term
	slots   int
	stopped chan struct{} // closed when the context of Run has ended

	// Set by Open.
	assignments      *assignment.Store
	activeController *active.Controller
	closeSessions    func()
}

func (b *clusterBrokers) Publish(a *assignment.Assignment) { b.self.placement.Apply(a) }

// Prepare adds the coordinator's slots, and marks the directory as that of a cluster.
func (b *clusterBrokers) Prepare(ctx context.Context, assignments *assignment.Store) error {
	_, err := assignments.Change(ctx, func(d *assignment.Draft) error {
		if len(d.Slots()) != b.slots {
			unassigned := []assignment.Partition{{Assigned: assignment.NoBroker, Leader: assignment.NoBroker}}
			d.SetSlots(slices.Repeat(unassigned, b.slots))
		}
		if len(d.Brokers()) == 0 {
			// A single broker refuses a directory whose assignment names brokers. The first session
			// would add one too late, when there may be records already.
			d.SetBrokers([]assignment.Broker{{ID: b.self.options.Config.BrokerID, State: assignment.Fenced}})
		}
		return nil
	})
	return err
}

func (b *clusterBrokers) Open(assignments *assignment.Store, policies *policy.Store, arrived func([]active.Led)) {
	o := b.self.options
	var dead []int32
	if b.elected.Replaced != election.NoNode {
		dead = []int32{b.elected.Replaced}
	}
	b.assignments = assignments
	b.activeController = active.New(active.Options{
		Node: o.Config.BrokerID, Assignments: assignments, Check: b.CheckClaim, DirectoryHeartbeats: b.heartbeats, Dead: dead,
		GraceEnd: b.elected.GraceEnd, Refuses: b.self.peers.refuses, Arrived: arrived,
		Sizes:   b.self.controller.ReportSizes,
		MinLoad: o.Config.Balance.MinLoad, ReportOnly: b.reportOnly, Logger: o.Logger,
	})
	b.closeSessions = b.self.sessions.Open(b.activeController, assignments.Current, policies.Current)
	b.self.active.current.Store(&termController{b.activeController, assignments})
}

func (b *clusterBrokers) reportOnly() bool {
	action, _ := b.self.options.Settings.Values().Lookup("kaas.fault.history.action")
	return action.Text() == "report"
}

// CheckClaim repeats an inconclusive check while no other broker can write to the cluster directory
// either. An error would end the term, and a successor would have the same fault. A shutdown
// ends the wait, because it waits for the requests whose changes need this check.
func (b *clusterBrokers) CheckClaim() error {
	for began := time.Now(); ; {
		peerWrote := b.self.active.peerHeartbeat()
		err := b.self.options.Stores.Claim.Check()
		if err == nil || errors.Is(err, clusterdir.ErrFenced) || errors.Is(err, clusterdir.ErrNotClaimed) ||
			peerWrote.IsZero() || peerWrote.After(began.Add(evidence.Round)) ||
			b.self.reporter.draining.Load() || b.self.stopping.Load() {
			return err
		}
		select {
		case <-b.stopped:
			return err
		case <-time.After(evidence.Late):
		}
	}
}

// heartbeats are those that all brokers write to the cluster directory.
func (b *clusterBrokers) heartbeats() []active.DirectoryHeartbeat {
	heartbeats := b.self.election.BrokerHeartbeats()
	dirHeartbeats := make([]active.DirectoryHeartbeat, len(heartbeats))
	for i, l := range heartbeats {
		dirHeartbeats[i] = active.DirectoryHeartbeat(l)
	}
	return dirHeartbeats
}

func (b *clusterBrokers) ConfigureStore(o *metastore.Options) {
	o.Place, o.Applied, o.Abandon = leaveUnassigned, b.activeController.Applied, b.closeTopic
	o.AllApplied = b.activeController.AllApplied
}

// leaveUnassigned leaves the choice of leaders for new partitions to active.Controller. They keep their
// volumes.
func leaveUnassigned(_ *assignment.Draft, t *assignment.Topic, from int32) {
	for i := int(from); i < len(t.Partitions); i++ {
		p := &t.Partitions[i]
		p.Assigned, p.Leader, p.Epoch, p.Moved, p.Pinned = assignment.NoBroker, assignment.NoBroker, 0, nil, false
	}
}

// closeTopic has all brokers close the partitions of a deleted topic.
func (b *clusterBrokers) closeTopic(ctx context.Context, id uuid.UUID) error {
	o := b.self.options
	plane, err := o.DataPlane.Await(ctx)
	if err != nil {
		return err
	}
	b.self.awaitUnbound(ctx, b.assignments.Current(), id)
	return plane.Partitions.Abandon(ctx, id)
}

func (b *clusterBrokers) Mirrors() mirror.Brokers {
	o := b.self.options
	return delivery.Mirrors{
		Self: o.Config.BrokerID, Slots: b.slots, Leaders: placement.Leaders{Placement: b.self.placement, Own: o.DataPlane.Own},
		Local: mirrorService{o}, Remote: b.self.peers.mirrorAt,
	}
}

func (b *clusterBrokers) PeerClient() *http.Client { return b.self.PeerClient() }

func (b *clusterBrokers) IsDead(journalOwner string) bool {
	return journals.IsDead(b.assignments.Current(), journalOwner)
}

// Run also ends when this broker resigns.
func (b *clusterBrokers) Run(ctx context.Context) error {
	ctx, cancel := context.WithCancelCause(ctx)
	var watching sync.WaitGroup
	defer watching.Wait()
	defer cancel(nil)
	context.AfterFunc(ctx, func() { close(b.stopped) })
	watching.Go(func() { cancel(b.self.handover.awaitResignation(ctx)) })
	err := b.activeController.Run(ctx)
	if reason := context.Cause(ctx); errors.Is(reason, errUnfit) {
		return reason
	}
	return err
}

func (b *clusterBrokers) Close() {
	b.self.active.current.Store(nil)
	b.closeSessions()
}

func (b *clusterBrokers) Propagated(ctx context.Context, version assignment.Version) error {
	return b.activeController.Propagated(ctx, version)
}

func (b *clusterBrokers) Remove(node int32) error {
	if err := b.activeController.Remove(node); err != nil {
		return fmt.Errorf("broker %d: %w", node, err)
	}
	return nil
}
