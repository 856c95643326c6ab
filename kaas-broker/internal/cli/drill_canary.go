package cli

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"sync"
	"time"

	"go.opentelemetry.io/otel/metric"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/drill"
)

// Telemetry takes the metrics of a command out of the process.
type Telemetry interface {
	MeterProvider() metric.MeterProvider
	// Handler answers /metrics.
	Handler() http.Handler
	Close() error
}

// watch runs a canary, and serves its metrics at an address.
func (p *Process) watch(ctx context.Context, address string, o drill.Options) drill.Report {
	if p.Telemetry == nil {
		return drill.NotStarted(errors.New("this program exports no metrics"))
	}
	telemetry, err := p.Telemetry(ctx)
	if err != nil {
		return drill.NotStarted(err)
	}
	defer func() {
		if err := telemetry.Close(); err != nil {
			o.Notice("warning: " + err.Error())
		}
	}()
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", address)
	if err != nil {
		return drill.NotStarted(fmt.Errorf("--%s: %w", flagMetricsAddress, err))
	}
	routes := http.NewServeMux()
	routes.Handle("GET /metrics", telemetry.Handler())
	server := &http.Server{Handler: routes, ReadHeaderTimeout: 10 * time.Second, IdleTimeout: 5 * time.Minute}
	var serving sync.WaitGroup
	serving.Go(func() { _ = server.Serve(listener) }) // it ends with Close
	defer serving.Wait()
	defer server.Close()
	o.Notice(fmt.Sprintf("metrics are at http://%s/metrics", listener.Addr()))
	return drill.Watch(ctx, o, telemetry.MeterProvider())
}
