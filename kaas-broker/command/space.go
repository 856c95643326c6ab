package command

import (
	"context"
	"time"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/health"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/stores"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

// spaceInterval is how often a broker that cannot start looks for free space.
const spaceInterval = time.Second

// openWithSpace opens the broker, and waits while the volume is too full for that. A process that
// exits could not be asked why, and kubectl exec could not run kaas free-space in its container.
func openWithSpace(ctx context.Context, o broker.Options, platform *Platform) (*broker.Broker, error) {
	started := time.Now()
	for {
		b, err := open(ctx, o)
		if !stores.IsFull(err) {
			return b, err
		}
		waiting := waitingBroker{options: o, started: started, reason: stores.ExplainFull(err)}
		endWaiting := platform.waiting(waiting.Ready)
		err = waiting.awaitSpace(ctx)
		endWaiting()
		if err != nil {
			return nil, err
		}
	}
}

// waitingBroker answers the health checks of a broker that waits for free space.
type waitingBroker struct {
	options broker.Options
	started time.Time
	reason  error
}

// awaitSpace returns nil when a start is worth another try, and the reason when ctx ends.
func (w waitingBroker) awaitSpace(ctx context.Context) error {
	c, log := w.options.Config, w.options.Logger
	if c.Health.Address != "" {
		server, err := health.Listen(ctx, health.Options{
			Address: c.Health.Address, MayMove: c.Health.MayMove, Source: w, Logger: log, Metrics: w.options.MetricsHandler,
			LocalDetails: c.Health.LocalDetails, LocalMetrics: c.Health.LocalMetrics,
		})
		if err != nil {
			return err
		}
		defer server.Close()
		defer beside(func(ctx context.Context) { _ = server.Run(ctx) })() // the log has the reason too
		log = log.With().Stringer("health", server.Addr()).Logger()
	}
	log.Error().Err(w.reason).Msg("kaas waits for free space")
	for retry.Sleep(ctx, spaceInterval) == nil {
		if stores.Opener(nil).CheckSpace(c.ClusterDir, c.BrokerID) == nil {
			return nil
		}
	}
	return w.reason
}

// Report does not say "failed": a restart would not help.
func (w waitingBroker) Report() health.Report {
	c := w.options.Config
	r := health.Report{
		Version: w.options.Version, Mode: string(c.Mode), BrokerID: c.BrokerID,
		UptimeMs: time.Since(w.started).Milliseconds(), StorageFull: true, Problems: []string{w.reason.Error()},
	}
	r.SetProblems([]declare.Problem{{Kind: declare.VolumeFull, Message: w.reason.Error()}})
	return r
}

func (w waitingBroker) Ready() error { return w.reason }
