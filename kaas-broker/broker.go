package broker

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/health"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/closefirst"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/evidence"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/limits"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/loglevel"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/traffic"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/wakeup"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cluster"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/producerids"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/stores"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/audit"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/listeners"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/sharesession"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/streamsapps"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/throttle"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/commitguard"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/deadletter"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/mirror/fetcher"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/offsetecho"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/ownership"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/sharepartition"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/snapshotpart"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/access"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/usage"
	"github.com/kaas-rs/kaas/kaas-broker/internal/status/checkup"
	"github.com/kaas-rs/kaas/kaas-broker/internal/status/observe"
	"github.com/kaas-rs/kaas/kaas-broker/internal/status/statuspage"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-protocol"
	"github.com/kaas-rs/kaas/kaas-storage"
)

// Broker is one opened broker. Open makes it, Run serves until its context ends, Close releases one
// that never ran.
type Broker struct {
	options Options
	config  *config.Config
	log     zerolog.Logger
	started time.Time

	// Network.
	sockets    listeners.Sockets
	advertised *listeners.Advertised
	outside    *listeners.Outside
	clientCAs  *listeners.ClientCAs
	apis       []protocol.API
	server     *protocol.Server
	limiting   sync.Mutex // held while the server gets its limits
	admission  limits.Admission
	tcp        *closefirst.Sockets
	health     *health.Server
	statusPage *statuspage.Page

	// Access control.
	policies       *access.Policies
	acls           *access.ACLs
	settings       *access.Settings
	authentication *access.Authentication
	throttle       *throttle.Throttle
	memory         *memory
	cpu            evidence.CPUShortage
	limits         *usage.Limits // nil without Options.TopicLimit
	audit          *audit.Log

	// Metadata and the control plane.
	catalog  *catalog.Catalog
	follower *catalog.Follower
	cluster  cluster.Cluster
	changes  wakeup.Signal // see api.Deps.Changes

	// Storage and the data plane.
	stores      *stores.Stores
	engine      *storage.Engine
	enginePeers engineCluster
	cleanerRate atomic.Int64 // that was logged last
	remote      remoteTier
	partitions  *ownership.Manager
	groups      *coordinator.Coordinator
	repairer    *commitguard.Repairer
	fetcher     *fetcher.Fetcher
	producerIDs *producerids.Allocator
	snapshots   *snapshotpart.Participant
	appender    lateAppender
	streamsApps *streamsapps.Tracker
	offsetEcho  *offsetecho.Echo // nil without the offsets topic

	// Share groups.
	sharePartitions *sharepartition.Manager
	shareSessions   *sharesession.Cache
	deadLetters     *deadletter.Writer

	// Instruments.
	levels         *loglevel.Levels
	decodeCounters *batch.DecodeCounters
	traffic        *traffic.Topics
	counters       *observe.Counters
	observed       *observe.Broker
	gauges         *observe.Gauges
	readiness      *observe.Readiness
	checkups       atomic.Pointer[checkup.Collector]

	fenced    chan error // of capacity 1
	closeOnce sync.Once
	closed    error
}

// Open binds the listeners, opens the directories and the topics, and in single mode claims the
// directory. Nothing is served before Run. An error names the directory, file or address that
// caused it, and leaves nothing open.
func Open(ctx context.Context, o Options) (*Broker, error) {
	if err := o.check(); err != nil {
		return nil, err
	}
	o.Logger = observe.WithSpanIDs(o.Logger, o.TracerProvider)
	levels := loglevel.New(o.Logger.GetLevel())
	auditLog := audit.New(levels.AtLeastAsStarted(o.Logger))
	auditLog.OmitStreamsPurges = !o.Config.Values.AuditStreamsPurges()
	o.Logger = levels.Follow(o.Logger)
	b := &Broker{
		options: o, config: o.Config, log: o.Logger, levels: levels, audit: auditLog, started: time.Now(),
		decodeCounters: &batch.DecodeCounters{}, traffic: traffic.New(), fenced: make(chan error, 1), memory: newMemory(),
	}
	for _, step := range []func(context.Context) error{
		b.openCounters,
		b.openNetwork,
		b.bindListeners,
		b.openHealth,
		b.admitSettings,
		b.openAccess,
		b.openStorage,
		b.openCluster,
		b.openDataPlane,
		b.openServer,
		b.openInstruments,
		b.openTestHooks,
	} {
		if err := step(ctx); err != nil {
			return nil, errors.Join(err, b.Close())
		}
	}
	b.enginePeers.joined.Store(b)
	return b, nil
}

// ClusterID is the id of the cluster, made once and kept in the cluster directory.
func (b *Broker) ClusterID() string { return b.stores.Cluster.ClusterID() }

// DecodeCounters counts where records were decoded or batches encoded anew.
func (b *Broker) DecodeCounters() *batch.DecodeCounters { return b.decodeCounters }

// Close releases what Open opened, writing nothing. After Run it is not needed, and does nothing.
func (b *Broker) Close() error {
	b.closeOnce.Do(func() { b.closed = b.closeAll() })
	return b.closed
}

// closeAll closes each part before the parts that it uses. After a failed Open some are missing.
func (b *Broker) closeAll() error {
	var errs []error
	if b.gauges != nil {
		errs = append(errs, b.gauges.Close())
	}
	if b.health != nil {
		errs = append(errs, b.health.Close())
	}
	if b.readiness != nil {
		b.readiness.Close()
	}
	if b.cluster != nil {
		b.cluster.Close()
	}
	errs = append(errs, b.sockets.Close())
	if b.server != nil {
		errs = append(errs, b.server.Close())
	}
	if b.snapshots != nil {
		b.snapshots.Close()
	}
	if b.partitions != nil {
		b.partitions.Close()
	}
	if b.engine != nil {
		errs = append(errs, b.engine.Close())
	}
	errs = append(errs, closeRemoteStore(b.remote.store))
	if b.stores != nil {
		errs = append(errs, b.stores.Close())
	}
	return errors.Join(errs...)
}
