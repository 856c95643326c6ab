package cluster

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cluster/control"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/journals"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/stores"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/api"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/clusterview"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/dataplane"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/delivery"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/ownership"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/peer"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Single is the cluster of a broker that has its directories to itself, on disk or in memory.
type Single struct {
	singleState

	governor  *governor
	fenceOnce sync.Once
}

func openSingle(o Options) (*Single, error) {
	if err := o.Stores.EnsureSlots(); err != nil {
		return nil, err
	}
	s := &Single{singleState: singleState{options: &o, trials: o.Stores.NewProver(nil)}}
	s.governor = &governor{
		options: &o, controller: control.New(o.Options, s),
		brokers: soleBroker{options: &o, journalOwner: journals.SingleOwner(o.Stores.Claim.Epoch()), claimRemoved: make(chan struct{})},
	}
	return s, nil
}

// JournalOwner implements Lifecycle.
func (s *Single) JournalOwner() string { return s.governor.brokers.journalOwner }

// ConfigureOwnership implements Lifecycle. The broker leads everything while it has its claim.
func (s *Single) ConfigureOwnership(o *ownership.Options) {
	if s.inMemory() {
		o.MaxSegmentBytes = config.MemorySegmentBytes
		o.Slots.Config.SegmentBytes = min(o.Slots.Config.SegmentBytes, config.MemorySegmentBytes)
		return
	}
	o.CheckAssigned = s.options.Stores.Claim.Check
	o.Arrived = func(ctx context.Context, led active.Led) error {
		return s.governor.controller.Topics().Arrived(ctx, led.Topic, led.Partition, led.Location)
	}
	o.Fenced = func(label string, err error) { s.fence(fmt.Errorf("partition %s: %w", label, err)) }
}

// ConfigureCoordinator implements Lifecycle.
func (s *Single) ConfigureCoordinator(o *coordinator.Options) {
	node := s.options.Config.BrokerID
	deleted := s.options.deletedMarkers(func(context.Context) error { return s.options.Stores.Claim.Check() })
	o.Delivery = delivery.Markers{Self: node, Leaders: soleLeader{node, s.options.Catalog}, Local: s.options.localMarkers(), Deleted: deleted}
}

// Attach implements Lifecycle. It begins the first term, which reads the topics.
func (s *Single) Attach(p dataplane.Plane) error {
	c := s.options.Config
	s.options.DataPlane.Set(p)
	s.partitions = p.Partitions
	s.view = clusterview.NewSingle(api.Broker{NodeID: c.BrokerID, Rack: c.Rack, Advertised: s.options.Advertised.Lookup}, p.Partitions, p.Groups)
	return s.governor.start()
}

// Route implements Lifecycle. Nothing is forwarded.
func (*Single) Route(table api.Table) api.Table { return table }

// Tasks implements Lifecycle.
func (s *Single) Tasks() map[string]func(context.Context) error {
	tasks := map[string]func(context.Context) error{"topics": infallible(s.governor.run)}
	if !s.inMemory() {
		tasks["cluster directory"] = s.watchClaim
		tasks["directory lock"] = s.options.Stores.WatchLock
		tasks["storage trials"] = infallible(func(ctx context.Context) { s.trials.Run(ctx, nil) })
	}
	return tasks
}

// Advertise implements Lifecycle. There is no other broker to tell.
func (*Single) Advertise() {}

// AwaitSuccessor implements Lifecycle. No other broker can start while this one runs.
func (*Single) AwaitSuccessor(context.Context, func() error) {}

// Drain implements Lifecycle. There is no other broker to take a partition.
func (*Single) Drain(context.Context) {}

// Close implements Lifecycle.
func (s *Single) Close() { s.governor.close() }

// Topics implements Requests.
func (s *Single) Topics() Topics { return s.governor.controller.Topics() }

// Policies implements Requests.
func (s *Single) Policies() api.Policies { return s.governor.controller.Policies() }

// Mirrors implements Requests.
func (s *Single) Mirrors() control.Mirrors { return s.governor.controller.Mirrors() }

// AssignmentBytes implements Requests.
func (s *Single) AssignmentBytes() int64 { return s.governor.controller.AssignmentBytes() }

// Snapshots implements Requests.
func (s *Single) Snapshots() control.Snapshots { return s.governor.controller.Snapshots() }

// ActiveController implements Requests.
func (s *Single) ActiveController() api.ActiveController {
	return singleController{s.options.Config.BrokerID, s.options.Follower}
}

func (s *Single) inMemory() bool { return s.options.Config.Mode == config.ModeDev }

// watchClaim ends the broker when another process has the cluster directory, or its mount is lost. If
// the claim was only removed, it ends the term, and the next one takes a higher epoch.
func (s *Single) watchClaim(ctx context.Context) error {
	err := s.options.Stores.Cluster.Watch(ctx)
	for errors.Is(err, clusterdir.ErrFenced) && !s.options.Stores.Claim.Superseded() {
		select {
		case s.governor.brokers.claimRemoved <- struct{}{}:
		default: // no term is running
		}
		err = s.options.Stores.Cluster.Watch(ctx)
	}
	if errors.Is(err, vfs.ErrMountLost) {
		return err // no other process has taken over, so a supervisor should restart this one
	}
	if err != nil {
		s.fence(err)
	}
	return nil
}

// fence ends the broker with the first reason.
func (s *Single) fence(err error) {
	s.fenceOnce.Do(func() { s.options.Fenced <- fmt.Errorf("%w: %w", stores.ErrFenced, err) })
}

// soleLeader is delivery.Leaders for a broker that leads everything. A topic that its catalog lacks
// has been deleted, because the catalog is complete before the first slot is served.
type soleLeader struct {
	node    int32
	catalog *catalog.Catalog
}

func (l soleLeader) Leader(k peer.Key) (delivery.Leader, bool) {
	_, known := l.catalog.Snapshot().ByID(k.Topic)
	return delivery.Leader{Node: l.node}, known
}

func (soleLeader) TopicGone(context.Context, uuid.UUID) (bool, error) { return true, nil }
