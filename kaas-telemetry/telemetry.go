package telemetry

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/rs/zerolog"
	"go.opentelemetry.io/otel/metric"
	sdktrace "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/trace"
)

// closeTimeout bounds how long the end of a process waits for an endpoint to take the last metrics
// and spans.
const closeTimeout = 3 * time.Second

// Options say what the variables of the process do not.
type Options struct {
	Process Process
	// Logger gets warnings of endpoints that do not answer.
	Logger zerolog.Logger
	// Gatherer has metrics that were recorded with Prometheus' client. They are pushed and served
	// beside the others. May be nil.
	Gatherer prometheus.Gatherer
	// Runtime adds Prometheus' usual go_* and process_* metrics, which Gatherer must not have then.
	Runtime bool
}

// Telemetry is the way of metrics and traces out of the process.
type Telemetry struct {
	metrics *meterProvider
	handler http.Handler
	traces  *sdktrace.TracerProvider // nil without an endpoint
	other   *complaints
}

// New reads the variables and makes the providers. It connects to nothing. The error names the
// variable that is wrong.
func New(ctx context.Context, o Options) (*Telemetry, error) {
	resource, err := o.Process.resource(ctx)
	if err != nil {
		return nil, err
	}
	t := &Telemetry{other: newComplaints(o.Logger, "telemetry")}
	ofMetrics, ofTraces := newComplaints(o.Logger, "metrics"), newComplaints(o.Logger, "traces")
	enabled := !sdkDisabled(o.Logger)
	if enabled && traces.byOTLP(o.Logger) {
		if t.traces, err = newTracerProvider(ctx, resource, ofTraces); err != nil {
			return nil, fmt.Errorf("export traces: %w", err)
		}
	}
	push := enabled && metrics.byOTLP(o.Logger)
	t.metrics, t.handler, err = newMeterProvider(ctx, resource, o, push, t.traces != nil, ofMetrics)
	if err == nil {
		err = countFailures(t.metrics, ofMetrics, ofTraces)
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("export metrics: %w", err), t.Close())
	}
	return t, nil
}

// MeterProvider is where instruments are made.
func (t *Telemetry) MeterProvider() metric.MeterProvider { return t.metrics }

// TracerProvider is where tracers are made; nil when traces go nowhere.
func (t *Telemetry) TracerProvider() trace.TracerProvider {
	if t.traces == nil {
		return nil
	}
	return t.traces
}

// Handler answers Prometheus with all metrics as they are now.
func (t *Telemetry) Handler() http.Handler { return t.handler }

// Handle implements otel.ErrorHandler, for what OpenTelemetry complains about beside the exporters.
func (t *Telemetry) Handle(err error) { t.other.note(err) }

// Close sends what has not been sent yet, for at most a few seconds, and ends the exporters. The
// error says what is lost.
func (t *Telemetry) Close() error {
	ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()
	var lost [2]error
	var work sync.WaitGroup
	if t.metrics != nil {
		work.Go(func() { lost[0] = t.metrics.Shutdown(ctx) })
	}
	if t.traces != nil {
		work.Go(func() { lost[1] = t.traces.Shutdown(ctx) })
	}
	work.Wait()
	return errors.Join(lost[:]...)
}
