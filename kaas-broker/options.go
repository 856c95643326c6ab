package broker

import (
	"context"
	"errors"
	"net"
	"net/http"
	"time"

	"github.com/rs/zerolog"
	"go.opentelemetry.io/otel/metric"
	"go.opentelemetry.io/otel/trace"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-protocol"
	"github.com/kaas-rs/kaas/kaas-storage/remote"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Options are what a broker is made of. Config is required.
type Options struct {
	Config  *config.Config
	Version string // for /healthz and messages
	// Logger receives the broker's log. Clients can change its level (KIP-412), so the logger's own
	// sampler is ignored.
	Logger        zerolog.Logger
	MeterProvider metric.MeterProvider // nil: no metrics
	// TracerProvider gets a span for each request and each takeover of a partition; lines of the
	// log that belong to one have its ids. nil: no traces
	TracerProvider trace.TracerProvider
	// MetricsHandler answers /metrics on the health server. nil: there is no such page.
	MetricsHandler http.Handler
	// OpenFiles is how many files this process may open. New partitions that would need more are
	// refused. 0: unknown.
	OpenFiles int64
	// Memory holds all files, in either mode, so that they can outlive the broker. The caller
	// closes it. nil: new memory in dev mode, the configured directories in single mode.
	Memory vfs.FS
	// OpenVolume opens the file system of a volume beside the data directory, for volumes in memory
	// and for tests in which one is missing, hangs or is replaced. The broker calls it repeatedly,
	// and closes each result. With Memory, it also opens a cluster directory outside of the data
	// directory, as the volume "cluster". nil: the configured path.
	OpenVolume func(config.Volume) (vfs.FS, error)
	// OpenRemoteStore opens the store of tiered storage, unless its URL begins with file://. It must
	// not wait for the store, or an outage would prevent the start. The broker closes a store that
	// is an io.Closer. nil: only file:// URLs are supported.
	OpenRemoteStore func(ctx context.Context, url string) (remote.Store, error)
	// Listen binds the address of a listener, for networks in memory. nil: TCP.
	Listen func(ctx context.Context, address string) (net.Listener, error)
	// Dial connects to other brokers of a cluster and to the sources of mirrors, for networks in
	// memory. nil: TCP.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
	// Advertised overrides advertised.listeners for the listeners that it names, in upper or lower
	// case. It is for addresses that only the platform knows. Other brokers do not use them.
	Advertised map[string]Address
	// OutsideListeners names listeners that need an entry in Advertised. The broker is a standby until
	// each has one and, with TLS, a certificate for its host. A listener's function, which may be nil,
	// is called every second. It returns what else is pending, such as a load balancer, or "".
	OutsideListeners map[string]func() string
	// MayCreateCluster is asked when a directory without data of kaas may be a missing mount, as a local
	// one in a cluster. If it returns nil, Open creates a cluster there. With it, the platform also
	// vouches for the mounts of new volumes. nil: Open fails with ErrNotMounted until kaas init has run.
	MayCreateCluster func(ctx context.Context) error
	// StateDir is a directory of this machine in which the broker records the mount points of its
	// directories, so that a later start notices a missing mount. Empty: only /etc/fstab lists them.
	StateDir string
	// Deployment names the installation that this broker belongs to, such as NAMESPACE/RELEASE, in
	// at most 150 bytes. While a broker of another deployment uses the directories, the error of
	// Open wraps clusterdir.ErrInUse. That refusal is stored, and lasts after the other deployment
	// has stopped. Empty: any broker may share them.
	Deployment string
	// TakeOverFrom ends that refusal if it names the other deployment, and none of its brokers runs.
	TakeOverFrom string
	// Elected is called each time this broker becomes the active controller, and runs beside the
	// controller until ctx ends. nil: only clients change topics.
	Elected func(ctx context.Context, term *Term)
	// CheckPlatform returns nil if this broker reaches what Elected works with, such as the
	// Kubernetes API server. Each broker of a cluster calls it every 5 s, with a timeout in ctx. An
	// active controller whose checks fail resigns if those of another broker succeed. nil: no checks.
	CheckPlatform func(ctx context.Context) error
	// SuccessorPending reports whether new clients reach only this broker, and the platform is
	// starting another one. A stopping broker of a cluster keeps serving while that is so, within its
	// shutdown timeout. apart is the time between the shutdown of the last other broker and that of
	// this one, and 0 while another one is alive. ctx has a timeout. nil: a stopping broker waits
	// only for successors that wait for DNS caches.
	SuccessorPending func(ctx context.Context, apart time.Duration) bool
	// MissingData names the topics that are declared for data which the volume lacks. The active
	// controller reports them, and does not create them automatically; while known is false, it
	// creates no topic automatically. It must not block. nil: no data is missing.
	MissingData func() (topics []string, known bool)
	// TopicLimit returns the limits for a topic's name. For a topic with limits, their Unread replaces
	// the known of MissingData. No prefix may begin with another, and a prefix is itself a name with
	// its limits. The Prefix for a share group's id is the one that the group's dead-letter topic
	// must have; Unread without a Prefix makes dead letters wait. It must be fast, and must not call
	// the broker. nil: there are none.
	TopicLimit func(topic string) declare.TopicLimit
	// TopicPrefixes lists the prefixes of TopicLimit, so that the metrics and warnings about MaxBytes
	// include those without topics. It must be fast. May be nil.
	TopicPrefixes func() []string
	// QuotaGroup returns a name for the users that share one bucket on this broker for a quota, such
	// as producer_byte_rate, or "" if the user has its own. Each of them needs that quota in the
	// policy. It is called for each request, so it must be fast. nil: no users share a bucket.
	QuotaGroup func(user, quota string) string
	// DelayReady makes /readyz fail with its error although the broker is ready. It must not block.
	// nil: /readyz follows Broker.Ready.
	DelayReady func() error
	// OnLeaderChange is called before a handover, a takeover or a coordinator's replay that clients
	// probably wait for, so that the program can postpone garbage collection. It must not block, or
	// call the broker. May be nil.
	OnLeaderChange func()
	// Clock is the machine's wall clock, for everything that expires by age. nil: time.Now.
	Clock func() time.Time
	// WrapFS puts a file system in front of each real one, for tests that inject faults. nil: none.
	WrapFS func(vfs.FS) vfs.FS
	// WrapAPI puts a function around every handler, for tests that inject errors and delays. nil:
	// none.
	WrapAPI func(protocol.API) protocol.API
	// WrapDelivery wraps the delivery of transaction markers to partitions, for tests that lose or
	// delay them. nil: none.
	WrapDelivery func(coordinator.Delivery) coordinator.Delivery
}

// Address is where clients of a listener are sent.
type Address = declare.Address

// check refuses a Config that is missing or incomplete. An empty path would be the working directory.
func (o *Options) check() error {
	switch c := o.Config; {
	case c == nil:
		return errors.New("broker.Options.Config is required: make it with config.Load")
	case c.Mode != config.ModeDev && o.Memory == nil && (c.Mode == "" || c.DataDir == "" || c.ClusterDir == "" || c.DataVolume.Name == ""):
		return errors.New("broker.Options.Config lacks Mode, DataDir, ClusterDir or DataVolume: make it with config.Load")
	}
	return nil
}

// now is the machine's time of day.
func (o *Options) now() time.Time {
	if o.Clock != nil {
		return o.Clock()
	}
	return time.Now()
}
