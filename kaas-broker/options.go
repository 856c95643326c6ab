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
	// Platform connects the broker to what runs it, such as Kubernetes. The zero value is a machine.
	declare.Platform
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
	// Cores is how many client requests compute at once. With GOMAXPROCS above it, heartbeats and
	// probes stay on time under any load. 0: no limit.
	Cores int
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
	// StateDir is a directory of this machine in which the broker records the mount points of its
	// directories, so that a later start notices a missing mount. Empty: only /etc/fstab lists them.
	StateDir string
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
