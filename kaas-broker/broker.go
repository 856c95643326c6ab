package broker

import (
	"context"
	"errors"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"
	"go.opentelemetry.io/otel/metric"
	"go.opentelemetry.io/otel/trace"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/catalog"
	"github.com/kaas-rs/kaas/kaas-broker/internal/formatlevel"
	"github.com/kaas-rs/kaas/kaas-broker/internal/health"
	"github.com/kaas-rs/kaas/kaas-broker/internal/loglevel"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metastore"
	"github.com/kaas-rs/kaas/kaas-broker/internal/ownership"
	"github.com/kaas-rs/kaas/kaas-broker/internal/producerids"
	"github.com/kaas-rs/kaas/kaas-broker/internal/stores"
	"github.com/kaas-rs/kaas/kaas-broker/internal/throttle"
	"github.com/kaas-rs/kaas/kaas-broker/internal/traffic"
	"github.com/kaas-rs/kaas/kaas-broker/internal/trial"
	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-protocol"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Options are what a broker is made of. Config is required.
type Options struct {
	Config  *config.Config
	Version string // for /healthz and messages
	// Logger gets what the broker has to tell. Clients can change its level (KIP-412), so that a
	// sampler of its own is not asked.
	Logger        zerolog.Logger
	MeterProvider metric.MeterProvider // nil: no metrics
	// TracerProvider gets a span for each request and each takeover of a partition; lines of the
	// log that belong to one have its ids. nil: no traces
	TracerProvider trace.TracerProvider
	// MetricsHandler answers /metrics on the health server. nil: there is no such page.
	MetricsHandler http.Handler
	// OpenFiles is how many files this process may open: partitions for which that is too few are
	// refused. 0: nobody knows.
	OpenFiles int64
	// Memory keeps everything, in either mode, so that it can outlive the broker; it stays the
	// caller's to close. nil: new memory in dev mode, the configured directories in single mode.
	Memory vfs.FS
	// OpenVolume opens the file system of a volume beside the data directory, for volumes in memory
	// and for tests in which one is missing, hangs or is replaced: it is called again and again, and
	// what it returns is closed. nil: the configured path.
	OpenVolume func(config.Volume) (vfs.FS, error)
	// Listen binds the address of a listener, for networks in memory. nil: TCP.
	Listen func(ctx context.Context, address string) (net.Listener, error)
	// Dial connects to other brokers of a cluster, for networks in memory. nil: TCP.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
	// Advertised overrides advertised.listeners for the listeners that it names, in upper or lower
	// case. It is for addresses that only the platform knows. Other brokers do not use them.
	Advertised map[string]Address
	// Elected is called each time this broker has become the controller of its cluster, and works
	// beside it until ctx ends. nil: topics are only what clients make of them.
	Elected func(ctx context.Context, term *Term)
	// DelayReady makes /readyz fail with its error although the broker is ready. It must not block.
	// nil: /readyz follows Broker.Ready.
	DelayReady func() error
	// Clock is the machine's time of day, for whatever is removed because of its age. nil:
	// time.Now.
	Clock func() time.Time
	// WrapFS puts a file system in front of each real one, for tests that inject faults. nil: none.
	WrapFS func(vfs.FS) vfs.FS
	// WrapAPI puts a function around every handler, for tests that inject errors and delays. nil:
	// none.
	WrapAPI func(protocol.API) protocol.API
	// WrapDelivery puts something in front of the way of markers to partitions, for tests that lose
	// and delay them. nil: none.
	WrapDelivery func(coordinator.Delivery) coordinator.Delivery
}

// Broker is one opened broker. Open makes it, Run serves until its context ends, Close releases one
// that never ran.
type Broker struct {
	options     Options
	config      *config.Config
	log         zerolog.Logger
	started     time.Time
	tripwires   *batch.Tripwires
	meters      *meters
	gauges      *gauges
	traffic     *traffic.Topics
	throttle    *throttle.Throttle
	stores      *stores.Stores
	trials      *trial.Prover
	engine      *storage.Engine
	format      *formatlevel.Broker
	catalog     *catalog.Catalog
	partitions  *ownership.Manager
	producerIDs *producerids.Allocator
	groups      *coordinator.Coordinator
	follower    *catalog.Follower
	topics      *metastore.Access
	policies    *policies
	rights      *rights
	settings    *settings
	levels      *loglevel.Levels
	controller  *controller // of the only broker; nil in a cluster
	member      *member     // of a cluster; nil otherwise
	logins      *logins
	server      *protocol.Server
	health      *health.Server
	addresses   addresses
	advertising advertisement
	describe    protocol.StartFunc // answers DescribeCluster
	readiness   readiness

	journalOwner string // in the names of this process's journals

	draining  atomic.Bool
	fenceOnce sync.Once
	fenced    chan error // of capacity 1
	closeOnce sync.Once
	closed    error
}

// Open binds the listeners, then opens the directories and the topics, and claims what single mode
// must own alone. Nothing is served before Run. An error names the directory, file or address that
// is to blame, and leaves nothing open.
func Open(ctx context.Context, o Options) (*Broker, error) {
	if o.TracerProvider != nil {
		o.Logger = o.Logger.Hook(spanHook{})
	}
	levels := loglevel.New(o.Logger.GetLevel())
	o.Logger = levels.Follow(o.Logger)
	b := &Broker{
		options: o, config: o.Config, log: o.Logger, levels: levels, started: time.Now(),
		tripwires: &batch.Tripwires{}, traffic: traffic.New(), throttle: throttle.New(nil), catalog: catalog.New(),
		rights: newRights(o.Config.Authorization), settings: newSettings(o.Config), fenced: make(chan error, 1),
	}
	if err := b.open(ctx); err != nil {
		return nil, errors.Join(err, b.Close())
	}
	return b, nil
}

func (b *Broker) open(ctx context.Context) error {
	var err error
	if b.meters, err = newMeters(b.options.MeterProvider); err != nil {
		return err
	}
	if b.addresses, err = bind(ctx, b.config.Listeners, b.options.Listen); err != nil {
		return err
	}
	b.advertising.configured = configuredEndpoints(b.config.Listeners, b.addresses)
	b.Advertise(b.options.Advertised)
	if err := b.openHealth(ctx); err != nil {
		return err
	}
	if b.stores, err = stores.Open(ctx, b.options.stores()); err != nil {
		return err
	}
	if err := b.openEngine(); err != nil {
		return err
	}
	if err := b.openFormat(); err != nil {
		return err
	}
	b.follower, b.topics, b.policies = catalog.NewFollower(b.catalog, b.resolve), metastore.NewAccess(), newPolicies()
	b.policies.follow(b.rights.Apply)
	b.policies.follow(b.settings.Apply)
	b.policies.follow(b.throttle.Apply)
	if b.config.Mode == config.ModeCluster {
		if b.member, err = b.join(ctx); err != nil {
			return err
		}
		if err := b.stores.Slots.Open(len(b.member.placement.Current().Slots)); err != nil {
			return err
		}
	} else {
		b.trials = b.stores.NewProver(nil)
		if err := b.stores.EnsureSlots(); err != nil {
			return err
		}
	}
	if err := b.startFormat(ctx); err != nil {
		return err
	}
	b.partitions = ownership.New(b.ownership())
	b.producerIDs = producerids.New(b.stores)
	b.groups = coordinator.New(b.coordination())
	if b.member == nil {
		if b.controller, err = b.openOffice(); err != nil {
			return err
		}
	}
	return b.openServer()
}

// openServer is the last step of open: everything that handlers use is there.
func (b *Broker) openServer() (err error) {
	if b.logins, err = newLogins(b.config.Listeners, users{b.policies}, b.log); err != nil {
		return err
	}
	if b.server, err = protocol.New(b.protocol()); err != nil {
		return err
	}
	b.followSettings()
	if err := b.server.Listen(); err != nil {
		return err
	}
	if b.member != nil {
		close(b.member.opened)
	}
	b.gauges, err = b.showGauges()
	return err
}

// ClusterID is the id of the cluster, made once and kept in the cluster directory.
func (b *Broker) ClusterID() string { return b.stores.Cluster.ClusterID() }

// Addr is the bound address of a listener, nil for an unknown name.
func (b *Broker) Addr(listener string) net.Addr { return b.server.Addr(listener) }

// Tripwires counts where records were decoded or batches encoded anew.
func (b *Broker) Tripwires() *batch.Tripwires { return b.tripwires }

// Close releases what Open opened, writing nothing. After Run it is not needed, and does nothing.
func (b *Broker) Close() error {
	b.closeOnce.Do(func() { b.closed = b.closeAll() })
	return b.closed
}

// closeAll closes in the order in which one thing uses another: who is asked last is closed last.
func (b *Broker) closeAll() error {
	var errs []error
	if b.gauges != nil {
		errs = append(errs, b.gauges.close())
	}
	if b.health != nil {
		errs = append(errs, b.health.Close())
	}
	b.readiness.close()
	if b.member != nil {
		b.member.leave()
	}
	errs = append(errs, b.addresses.close())
	if b.server != nil {
		errs = append(errs, b.server.Close())
	}
	if b.partitions != nil {
		b.partitions.Close()
	}
	if b.engine != nil {
		errs = append(errs, b.engine.Close())
	}
	if b.controller != nil {
		b.controller.close()
	}
	if b.stores != nil {
		errs = append(errs, b.stores.Close())
	}
	return errors.Join(errs...)
}
