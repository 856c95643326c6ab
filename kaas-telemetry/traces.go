package telemetry

import (
	"context"

	"go.opentelemetry.io/otel/exporters/otlp/otlptrace"
	"go.opentelemetry.io/otel/exporters/otlp/otlptrace/otlptracegrpc"
	"go.opentelemetry.io/otel/exporters/otlp/otlptrace/otlptracehttp"
	"go.opentelemetry.io/otel/sdk/resource"
	"go.opentelemetry.io/otel/sdk/trace"
)

// newTracerProvider returns nil when there is no endpoint.
func newTracerProvider(ctx context.Context, of *resource.Resource, failures *complaints) (*trace.TracerProvider, error) {
	client, err := newTraceClient()
	if err != nil || client == nil {
		return nil, err
	}
	sampler, err := newSampler(failures.log)
	if err != nil {
		return nil, err
	}
	exporter, err := otlptrace.New(ctx, client)
	if err != nil {
		return nil, err
	}
	return trace.NewTracerProvider(
		trace.WithResource(of), trace.WithSampler(sampler),
		trace.WithBatcher(traceExporter{exporter, failures}),
	), nil
}

func newTraceClient() (otlptrace.Client, error) {
	chosen, err := traces.protocol(overGRPC)
	switch {
	case err != nil:
		return nil, err
	case chosen == overGRPC:
		return otlptracegrpc.NewClient(), nil
	case chosen == overHTTP:
		return otlptracehttp.NewClient(), nil
	default:
		return nil, nil //nolint:nilnil // no client is an answer
	}
}

// traceExporter tells the log of failures, at its own pace.
type traceExporter struct {
	trace.SpanExporter

	failures *complaints
}

// ExportSpans implements trace.SpanExporter.
func (e traceExporter) ExportSpans(ctx context.Context, spans []trace.ReadOnlySpan) error {
	e.failures.note(e.SpanExporter.ExportSpans(ctx, spans))
	return nil
}
