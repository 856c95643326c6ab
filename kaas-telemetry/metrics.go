package telemetry

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strconv"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	"github.com/rs/zerolog"
	bridge "go.opentelemetry.io/contrib/bridges/prometheus"
	"go.opentelemetry.io/otel/exporters/otlp/otlpmetric/otlpmetricgrpc"
	"go.opentelemetry.io/otel/exporters/otlp/otlpmetric/otlpmetrichttp"
	otelprometheus "go.opentelemetry.io/otel/exporters/prometheus"
	"go.opentelemetry.io/otel/sdk/metric"
	"go.opentelemetry.io/otel/sdk/metric/exemplar"
	"go.opentelemetry.io/otel/sdk/metric/metricdata"
	"go.opentelemetry.io/otel/sdk/resource"
)

const (
	intervalVariable = "KAAS_METRIC_EXPORT_INTERVAL"
	// defaultInterval gives two values to a rate over a minute. OpenTelemetry's own default gives
	// one, and such a graph has gaps.
	defaultInterval = 30 * time.Second
	// maxScrapes bounds how many answers wait when a gauge does.
	maxScrapes = 4

	batchVariable = "OTEL_METRIC_EXPORT_MAX_BATCH_SIZE"
	// defaultBatch is the number of data points in a request. Each may then take 2 KiB of the 4 MiB
	// that a gRPC server accepts by default.
	defaultBatch = 2000
)

// newMeterProvider makes the provider, which pushes when it may and there is an endpoint, and what
// answers Prometheus.
func newMeterProvider(
	ctx context.Context, of *resource.Resource, o Options, push, traced bool, failures *complaints,
) (*meterProvider, http.Handler, error) {
	interval, err := exportInterval(failures.log)
	if err != nil {
		return nil, nil, err
	}
	registry := prometheus.NewRegistry()
	scraped, err := otelprometheus.New(
		otelprometheus.WithRegisterer(registry), otelprometheus.WithoutScopeInfo(), otelprometheus.WithAggregationSelector(aggregation))
	if err != nil {
		return nil, nil, err
	}
	// A broker may have more partitions than the 2000 series of a metric that are allowed
	// otherwise.
	options := []metric.Option{metric.WithResource(of), metric.WithCardinalityLimit(0)}
	if !traced { // an exemplar is the trace of a value
		options = append(options, metric.WithExemplarFilter(exemplar.AlwaysOffFilter))
	}
	var exporter metric.Exporter
	if push {
		if exporter, err = newMetricExporter(ctx); err != nil {
			return nil, nil, err
		}
	}
	served, pushing := prometheus.Gatherer(registry), []metric.PeriodicReaderOption{metric.WithInterval(interval)}
	if size, _ := strconv.Atoi(os.Getenv(batchVariable)); size <= 0 { // otherwise the SDK reads it
		pushing = append(pushing, metric.WithMaxExportBatchSize(defaultBatch))
	}
	if o.Runtime {
		pushed := prometheus.NewRegistry() // merging two registries at each scrape would check every series twice
		for _, into := range []*prometheus.Registry{registry, pushed} {
			into.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
		}
		pushing = append(pushing, metric.WithProducer(bridge.NewMetricProducer(bridge.WithGatherer(pushed))))
	}
	if more := o.Gatherer; more != nil {
		served = prometheus.Gatherers{registry, more}
		pushing = append(pushing, metric.WithProducer(bridge.NewMetricProducer(bridge.WithGatherer(more))))
	}
	observedOptions := slices.Clone(options)
	options = append(options, metric.WithReader(scraped))
	if exporter != nil {
		forPush := metric.NewManualReader(metric.WithTemporalitySelector(exporter.Temporality))
		observedOptions = append(observedOptions, metric.WithReader(forPush))
		pushing = append(pushing, metric.WithProducer(readerProducer{forPush}))
		options = append(options, metric.WithReader(metric.NewPeriodicReader(metricExporter{exporter, failures}, pushing...)))
	}
	observed := newObservables(served)
	handler := promhttp.HandlerFor(observed, promhttp.HandlerOpts{MaxRequestsInFlight: maxScrapes, EnableOpenMetrics: traced})
	return &meterProvider{metric.NewMeterProvider(options...), metric.NewMeterProvider(observedOptions...), observed}, handler, nil
}

// newMetricExporter returns nil when there is no endpoint. It tries once: the next push has newer
// values anyway.
func newMetricExporter(ctx context.Context) (metric.Exporter, error) {
	chosen, err := metrics.protocol(overHTTP)
	switch {
	case err != nil:
		return nil, err
	case chosen == overGRPC:
		return otlpmetricgrpc.New(ctx,
			otlpmetricgrpc.WithRetry(otlpmetricgrpc.RetryConfig{}), otlpmetricgrpc.WithAggregationSelector(aggregation))
	case chosen == overHTTP:
		return otlpmetrichttp.New(ctx,
			otlpmetrichttp.WithRetry(otlpmetrichttp.RetryConfig{}), otlpmetrichttp.WithAggregationSelector(aggregation))
	default:
		return nil, nil //nolint:nilnil // no exporter is an answer
	}
}

func exportInterval(log zerolog.Logger) (time.Duration, error) {
	text := os.Getenv(intervalVariable)
	if text == "" {
		return standardInterval(log), nil
	}
	interval, err := time.ParseDuration(text)
	if err != nil || interval <= 0 {
		return 0, fmt.Errorf("%s is %q: write seconds or minutes, such as 30s", intervalVariable, text)
	}
	return interval, nil
}

// standardInterval reads OpenTelemetry's own variable, which is in milliseconds.
func standardInterval(log zerolog.Logger) time.Duration {
	const name = "OTEL_METRIC_EXPORT_INTERVAL"
	text := keyword(name)
	if millis, err := strconv.ParseInt(text, 10, 32); err == nil && millis > 0 {
		return time.Duration(millis) * time.Millisecond
	}
	if text != "" {
		warnOfValue(log, name, text, "write milliseconds, such as 30000")
	}
	return defaultInterval
}

// aggregation gives histograms bounds for seconds, from a write to a fast disk to the longest
// fetch. OpenTelemetry's own are for milliseconds. An instrument's own bounds win over them.
func aggregation(kind metric.InstrumentKind) metric.Aggregation {
	if kind != metric.InstrumentKindHistogram {
		return metric.DefaultAggregationSelector(kind)
	}
	return metric.AggregationExplicitBucketHistogram{Boundaries: []float64{
		0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30,
	}}
}

// metricExporter tells the log of failures, at its own pace.
type metricExporter struct {
	metric.Exporter

	failures *complaints
}

// Export implements metric.Exporter.
func (e metricExporter) Export(ctx context.Context, data *metricdata.ResourceMetrics) error {
	e.failures.note(e.Exporter.Export(ctx, data))
	return nil
}
