package broker

import (
	"context"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/status/checkup"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// newCheckup connects `kaas doctor` to the parts of the opened broker.
func (b *Broker) newCheckup() *checkup.Collector {
	return checkup.New(checkup.Options{
		Broker: b.observed, Values: b.settings.Values, Endpoints: b.advertised.Endpoints,
		Metrics: b.options.MetricsHandler, Now: b.options.now,
		Files: func() (limit, needed int64) { return b.options.OpenFiles, int64(b.FileNeeds().Ample) },
	})
}

// checkup is for the handlers, which are created before the collector. Another broker can forward a
// request in between.
func (b *Broker) checkup(ctx context.Context, query adminapi.CheckupQuery) adminapi.Checkup {
	if collector := b.checkups.Load(); collector != nil {
		return collector.Collect(ctx, query)
	}
	return adminapi.Checkup{Outcome: adminapi.Outcome{ErrorCode: kerr.BrokerNotAvailable.Code, ErrorMessage: "the broker is starting"}}
}

// openedServer is nil until the broker has opened, because the handlers are created first.
func (b *Broker) openedServer() *protocol.Server {
	if b.checkups.Load() == nil {
		return nil
	}
	return b.server
}
