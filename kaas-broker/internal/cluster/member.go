package cluster

import (
	"cmp"
	"context"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cluster/control"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/journals"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/api"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/dataplane"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/delivery"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/ownership"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/placement"
	"github.com/kaas-rs/kaas/kaas-coordinator"
)

// Member is the cluster of a broker that shares its directories with others. Its membership begins
// before the broker has anything to serve, and ends after it has handed everything over.
type Member struct {
	*membership

	forwarder  *forwarder
	outages    *slotOutages
	succession *succession
}

// JournalOwner implements Lifecycle.
func (m *Member) JournalOwner() string {
	return journals.Owner(m.options.Config.BrokerID, m.incarnation)
}

// ConfigureOwnership implements Lifecycle. The broker leads what the controller assigns to it.
func (m *Member) ConfigureOwnership(o *ownership.Options) {
	o.Plan, o.Changed = m.placement, m.reporter.notify
	o.Admit = m.options.Stores.CheckLock
	o.Failed = m.options.Stores.Volumes.PartitionFailed
	// After a failover, commits and urgent takeovers share the volume's slots and the file server's
	// budget with the rest.
	o.Background = o.Parallel / 2
}

// ConfigureCoordinator implements Lifecycle.
func (m *Member) ConfigureCoordinator(o *coordinator.Options) {
	node, leaders := m.options.Config.BrokerID, placement.Leaders{Placement: m.placement, Own: m.options.DataPlane.Own}
	deleted := m.options.deletedMarkers(func(ctx context.Context) error { return cmp.Or(m.session.Confirm(ctx), m.options.Stores.CheckLock()) })
	o.Delivery = delivery.Markers{Self: node, Leaders: leaders, Local: m.options.localMarkers(), Remote: m.peers.at, Deleted: deleted}
	o.Peers = delivery.Slots{Self: node, Count: o.Slots, Leaders: leaders, Remote: m.peers.at}
	o.TopicGone, o.Outage = leaders.TopicGone, m.outages.ask
	if m.options.Config.SameRackReplicas {
		o.Consumers.Racks = m.racks.Current
	}
}

// Attach implements Lifecycle.
func (m *Member) Attach(p dataplane.Plane) error {
	m.attached = time.Now()
	m.options.DataPlane.Set(p)
	return nil
}

// Route implements Lifecycle.
func (m *Member) Route(table api.Table) api.Table {
	table = m.forwarder.route(table)
	for i := range table {
		table[i].Start = m.clients.observe(table[i].Start)
	}
	return table
}

// Tasks implements Lifecycle.
func (m *Member) Tasks() map[string]func(context.Context) error {
	return map[string]func(context.Context) error{
		"cluster":             m.awaitStop,
		"storage trials":      infallible(m.runTrials),
		"controller handover": infallible(m.handover.run),
	}
}

func (m *Member) awaitStop(ctx context.Context) error {
	defer m.stopping.Store(true)
	return m.tasks.awaitFailure(ctx)
}

func (m *Member) runTrials(ctx context.Context) {
	controllerChanged := make(chan struct{}, 1)
	defer m.election.Watch(controllerChanged)()
	m.trials.Run(ctx, controllerChanged)
}

// Advertise implements Lifecycle.
func (m *Member) Advertise() { m.session.SetListeners(m.options.Advertised.Endpoints()) }

// Close implements Lifecycle.
func (m *Member) Close() {
	m.tasks.stop()
	_ = m.listener.Close() // it may never have been served
}

// Topics implements Requests.
func (m *Member) Topics() Topics {
	return forwardedTopics{Access: m.controller.Topics(), forwarder: m.forwarder, catalog: m.options.Catalog}
}

// Policies implements Requests.
func (m *Member) Policies() api.Policies { return m.controller.Policies() }

// Mirrors implements Requests.
func (m *Member) Mirrors() control.Mirrors { return m.controller.Mirrors() }

// AssignmentBytes implements Requests.
func (m *Member) AssignmentBytes() int64 { return m.controller.AssignmentBytes() }

// Snapshots implements Requests.
func (m *Member) Snapshots() control.Snapshots { return m.controller.Snapshots() }

// ActiveController implements Requests.
func (m *Member) ActiveController() api.ActiveController { return &m.active }
