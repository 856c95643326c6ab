package cluster

import (
	"context"
	"errors"
	"net"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/evidence"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/peercall"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/wakeup"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cluster/control"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/stores"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/trial"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/api"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/listeners"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/dataplane"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/delivery"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/ownership"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/peer"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/metastore"
	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-storage"
)

// Options are the parts of the broker that the cluster works with.
type Options struct {
	control.Options

	Follower   *catalog.Follower
	Advertised *listeners.Advertised
	Outside    *listeners.Outside
	// Appender writes to the partitions that this broker leads.
	Appender peer.Appender
	// Changes is notified after each new assignment, and when a silent broker answers again.
	Changes *wakeup.Signal
	// Listen and Dial are for the connections between brokers. nil: TCP.
	Listen listeners.ListenFunc
	Dial   func(ctx context.Context, network, address string) (net.Conn, error)
	// Fenced gets one error, which wraps stores.ErrFenced, when another process has taken over a
	// single broker's directory. It needs a buffer.
	Fenced chan<- error
	// Unstored is called each second on the active controller, with whether revocations are only in
	// memory. It must not block.
	Unstored func(bool)
	// CheckPlatform is broker.Options.CheckPlatform. May be nil.
	CheckPlatform func(context.Context) error
	// SuccessorPending is broker.Options.SuccessorPending. May be nil.
	SuccessorPending func(ctx context.Context, apart time.Duration) bool
	// CPU may be nil.
	CPU *evidence.CPUShortage
	// Load returns the latest measurement of this broker's load, or nil.
	Load func() *active.Load
	// StatusRoutes give other brokers this one's problems, settings and part of the status page.
	StatusRoutes []peercall.Route
}

// Cluster is what the rest of a broker needs to know of the mode that it runs in.
type Cluster interface {
	Lifecycle
	Requests
	State
}

// Lifecycle lists the steps from a broker's start to its shutdown, in order.
type Lifecycle interface {
	// JournalOwner identifies this process in the names of its journals.
	JournalOwner() string
	// ConfigureOwnership adds which partitions this broker leads, and what a takeover must check.
	ConfigureOwnership(*ownership.Options)
	// ConfigureCoordinator adds how the coordinator reaches partitions and slots.
	ConfigureCoordinator(*coordinator.Options)
	// Attach provides the data plane that was created with those options.
	Attach(dataplane.Plane) error
	// Route takes the handlers, and returns the table for clients, which forwards to the controller.
	Route(api.Table) api.Table
	// Tasks are the background tasks by name. An error of one ends the broker.
	Tasks() map[string]func(context.Context) error
	// Advertise tells the other brokers that Options.Advertised has changed.
	Advertise()
	// AwaitSuccessor returns when a shutdown may begin. It waits while this broker is ready, and
	// the only brokers that could replace it are still starting.
	AwaitSuccessor(ctx context.Context, ready func() error)
	// Drain hands this broker's partitions to the others, while it still serves clients.
	Drain(context.Context)
	// Close leaves the cluster, and ends the controller's term.
	Close()
}

// Requests are the interfaces through which handlers reach the active controller.
type Requests interface {
	Topics() Topics
	Policies() api.Policies
	ActiveController() api.ActiveController
	Mirrors() control.Mirrors
	// AssignmentBytes is the size of the stored assignment; 0 except on the active controller.
	AssignmentBytes() int64
	Snapshots() control.Snapshots
	// Shares reaches the coordinators of share groups, and the leaders of their partitions.
	Shares() delivery.Shares
	// Records reaches the leaders of partitions with this broker's own records.
	Records() delivery.Records
	// Refresh returns when the catalog has all that the active controller had decided before the call.
	Refresh(context.Context) error
	// SetDrained makes this broker a standby until it restarts, or ends that.
	SetDrained(bool) error
}

// Topics changes topics. CreateTopics and SetTargets work on every broker, because requests that are
// handled locally need them. The other changes work on the active controller only.
type Topics interface {
	api.Topics
	api.Targets
	// Problems are those of the topic store, on the active controller.
	Problems() []metastore.Problem
}

// State describes the cluster as this broker knows it. Only the methods with a context block.
type State interface {
	control.Node

	// Ready returns nil if the cluster lets this broker lead partitions.
	Ready() error
	// Settling reports whether this broker waits for DNS caches while others serve in its place.
	Settling(context.Context) bool
	// AwaitUnfenced waits while a broker that has just started is missing from its own Metadata.
	AwaitUnfenced(context.Context)
	// Assigned counts the partitions and coordinator slots that this broker should lead.
	Assigned() (partitions, slots int)
	// Leaderless counts the partitions of the cluster without a leader.
	Leaderless() int
	// BrokerStates counts the brokers by state.
	BrokerStates() map[assignment.BrokerState]int
	// Assignment is the newest one that this broker knows. A single broker's lists only that broker.
	Assignment() *assignment.Assignment
	// Leader is the node id of a partition's leader, or api.NoBroker. Unlike View it never changes
	// the order of takeovers.
	Leader(topic *catalog.Topic, partition int32) int32
	// Moves are the recent leader changes of a partition. Only the active controller knows them.
	Moves(assignment.Key) []active.Move
	// FencingReason is empty unless this broker is the active controller that has fenced the node.
	FencingReason(node int32) string
	// Heartbeats is the recent history of each broker. Only the active controller of a cluster has it.
	Heartbeats() []active.BrokerHistory
	// PolicyAge is how long ago this broker last knew that its ACLs and users were current.
	PolicyAge() time.Duration
	// Session describes the session with the active controller, if brokers have one.
	Session() (Session, bool)
	// BrokenLinks lists the brokers to which the link keeps failing.
	BrokenLinks() []int32
	// Failures are those of the other brokers. It is nil for a single broker.
	Failures() api.Failures
	// DropsOut reports whether this broker keeps freezing, or losing its links to several others.
	DropsOut() bool
	// Neighbors connects to the other live brokers, if there can be any.
	Neighbors(context.Context) (Neighborhood, bool)
	// Trials tests whether the volumes fence.
	Trials() *trial.Prover
	// SlowBrokers lists the brokers with a slow mount. Only the active controller knows them all.
	SlowBrokers() []int32
}

// Session is the state of a broker's session with the active controller.
type Session struct {
	// Applied is the version of the assignment that the broker works by.
	Applied assignment.Version
	// Heartbeat and Renewed are when the last heartbeat and the last assignment arrived; zero if none
	// has.
	Heartbeat, Renewed time.Time
	// RoundTrip is that of the last heartbeat, if Measured.
	RoundTrip time.Duration
	Measured  bool
}

// Open returns the cluster of the configured mode, with the coordinator's slots open. A member has
// its first assignment by then.
func Open(ctx context.Context, o Options) (Cluster, error) {
	var (
		c   Cluster
		err error
	)
	if o.Config.Mode == config.ModeCluster {
		c, err = join(ctx, o)
	} else {
		c, err = openSingle(o)
	}
	if err != nil {
		return nil, err
	}
	return c, nil
}

// readMetadata reads the assignment from the cluster directory, and applies the policy that it names.
func (o *Options) readMetadata() (*assignment.Assignment, error) {
	root := o.Stores.Cluster.Root()
	var a *assignment.Assignment
	var recorded stores.Versions
	var err error
	if o.Policies.Known() { // a running broker ignores an assignment that is older than its own
		a, err = assignment.Read(root)
	} else {
		recorded = o.Stores.RecordedVersions(context.Background())
		a, err = assignment.ReadAtLeast(root, recorded.Assignment)
	}
	if err != nil {
		return nil, err
	}
	if err := o.Policies.Read(root, a.Policy, recorded.Policy); err != nil {
		return nil, err
	}
	return a, nil
}

// localMarkers writes transaction markers into the partitions that this broker leads.
func (o *Options) localMarkers() delivery.Local {
	return delivery.Local{Partitions: ledPartitions{o.Catalog, o.DataPlane}, Logger: o.Logger}
}

// deletedMarkers writes transaction markers into soft-deleted topics. confirm is that of
// delivery.Deleted.
func (o *Options) deletedMarkers(confirm func(context.Context) error) *delivery.Deleted {
	return &delivery.Deleted{
		Store: o.Journals, Current: o.Follower.Assignment, Confirm: confirm, Logger: o.Logger,
		IsOpen: func(id uuid.UUID) bool {
			plane, err := o.DataPlane.Get()
			return err != nil || plane.Partitions.HasTopic(id)
		},
	}
}

// ledPartitions finds partitions by the ids of their topics.
type ledPartitions struct {
	catalog   *catalog.Catalog
	dataPlane *dataplane.Ref
}

func (p ledPartitions) Partition(id uuid.UUID, index int32) (*storage.Partition, error) {
	plane, err := p.dataPlane.Get()
	if err != nil {
		return nil, err
	}
	topic, known := p.catalog.Snapshot().ByID(id)
	if !known {
		return nil, peer.ErrNotHere
	}
	partition, err := plane.Partitions.Partition(topic, index)
	if errors.Is(err, ownership.ErrTakingOver) { // the producer waits for its transaction marker
		plane.Partitions.MarkBusy(topic, index)
	}
	return partition, err
}
