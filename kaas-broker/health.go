package broker

import (
	"context"
	"net"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/health"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cluster"
	"github.com/kaas-rs/kaas/kaas-broker/internal/status/statuspage"
)

// ErrSettling is the error of Ready for a healthy broker that leads nothing yet, because DNS caches
// may have its previous address. It lasts for kaas.address.settle.ms, and only while others serve.
var ErrSettling = cluster.ErrSettling

func (b *Broker) openHealth(ctx context.Context) error {
	b.statusPage = &statuspage.Page{Off: b.config.Health.Address == "" || !b.config.Health.StatusPage}
	if b.config.Health.Address == "" {
		return nil
	}
	var err error
	b.health, err = health.Listen(ctx, health.Options{
		Address: b.config.Health.Address, MayMove: b.config.Health.MayMove, Source: b, Logger: b.log, Profiles: b.config.Health.Profiles,
		Metrics: b.options.MetricsHandler, DelayReady: b.options.DelayReady, StatusPage: b.statusPageHandler(),
		LocalDetails: b.config.Health.LocalDetails, LocalMetrics: b.config.Health.LocalMetrics,
	})
	return err
}

// HealthAddr is the bound address of the health server, nil when there is none; moved says that the
// configured port was taken.
func (b *Broker) HealthAddr() (addr net.Addr, moved bool) {
	if b.health == nil {
		return nil, false
	}
	return b.health.Addr(), b.health.Moved()
}

// Report describes the broker for /healthz. It takes no lock that is held during a file operation.
func (b *Broker) Report() health.Report { return b.observed.Report() }

// Ready returns nil once the broker has tried to open every partition and coordinator partition
// that it had at its start, until it drains. It stays ready while it opens further ones.
//
// A partition that cannot be opened does not hold the broker back. If most cannot, the fault is the
// broker's: an upgrade must not go on to the next one. What is damaged, or lies on an offline
// volume, does not count, as no broker may be able to serve it. In a cluster this one must have
// joined once, and the controller must not have fenced it; that there is no controller later does
// not keep it from serving. A restarted broker returns ErrSettling while it waits for DNS caches.
//
// It also asks the broker something, as a client would, and returns within two seconds, whatever
// hangs.
func (b *Broker) Ready() error { return b.readiness.Ready() }
