package protocol

import (
	"context"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/trace"
)

// newTracer returns nil when tracing is disabled: requests then cost what they do without this
// file.
func newTracer(provider trace.TracerProvider) trace.Tracer {
	if provider == nil {
		return nil
	}
	return provider.Tracer(meterName)
}

// beginSpan begins the span of a request when it has arrived. It is a trace of its own: Kafka's
// request headers have no field for that of the client.
func (x *exchange) beginSpan(ctx context.Context) {
	if x.server.tracer == nil {
		return
	}
	_, x.span = x.server.tracer.Start(ctx, x.row.spec.Name,
		trace.WithNewRoot(), trace.WithSpanKind(trace.SpanKindServer), trace.WithTimestamp(x.request.Received))
	if !x.span.IsRecording() {
		return
	}
	r := &x.request
	x.span.SetAttributes(
		attribute.Int("kafka.api.version", int(r.Header.Version)),
		attribute.Int("kafka.correlation.id", int(r.Header.CorrelationID)),
		attribute.Int("kafka.request.bytes", r.Size),
		attribute.String("kafka.listener", r.Conn.Listener()),
		attribute.String("kafka.connection", r.Conn.ID()),
		attribute.String("kafka.principal", r.Conn.Principal()),
		attribute.String("client.address", r.Conn.Remote().String()),
	)
	if id := r.Header.ClientID; id != nil {
		x.span.SetAttributes(attribute.String("kafka.client.id", *id))
	}
}

// within returns the context in which the handler works.
func (x *exchange) within(ctx context.Context) context.Context {
	if x.turn.turns != nil {
		ctx = context.WithValue(ctx, turnKey{}, &x.turn)
	}
	if x.span == nil {
		return ctx
	}
	return trace.ContextWithSpan(ctx, x.span)
}

// endSpan ends the span of an answered request; err is why there was no answer.
func (x *exchange) endSpan(reply Reply, err error) {
	if x.span == nil {
		return
	}
	if err != nil {
		x.span.SetStatus(codes.Error, err.Error())
	}
	if reply.Throttle > 0 {
		x.span.SetAttributes(attribute.Int64("kafka.throttle.ms", reply.Throttle.Milliseconds()))
	}
	x.span.End()
}
