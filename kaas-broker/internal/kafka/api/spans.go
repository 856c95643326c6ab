package api

import (
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"
	"go.opentelemetry.io/otel/attribute"
	otelcodes "go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/trace"
)

// mostNamed bounds how many partitions a span names: a request may have thousands.
const mostNamed = 20

// describe adds to the span of a request what it asks for.
func (c *produceCall) describe(ctx context.Context) {
	span := trace.SpanFromContext(ctx)
	if !span.IsRecording() {
		return
	}
	partitions := make([]string, 0, min(len(c.appends), mostNamed))
	bytes := 0
	for t := range c.request.Topics {
		topic := &c.request.Topics[t]
		for i := range topic.Partitions {
			bytes += len(topic.Partitions[i].Records)
			partitions = named(partitions, topic.Topic, topic.Partitions[i].Partition)
		}
	}
	span.SetAttributes(
		attribute.StringSlice("kafka.partitions", partitions), attribute.Int("kafka.records.bytes", bytes),
		attribute.Int("kafka.acks", int(c.request.Acks)),
	)
	if id := c.request.TransactionID; id != nil {
		span.SetAttributes(attribute.String("kafka.transactional.id", *id))
	}
}

// conclude adds which partitions have an error.
func (c *produceCall) conclude(ctx context.Context) {
	if !c.failed {
		return
	}
	var errs spanErrors
	for t := range c.response.Topics {
		topic := &c.response.Topics[t]
		for i := range topic.Partitions {
			errs.add(topic.Topic, topic.Partitions[i].Partition, topic.Partitions[i].ErrorCode)
		}
	}
	errs.tell(trace.SpanFromContext(ctx))
}

// conclude adds to the span of a fetch what was asked for and what came of it.
func (c *fetchCall) conclude(ctx context.Context) {
	span := trace.SpanFromContext(ctx)
	if !span.IsRecording() {
		return
	}
	partitions := make([]string, 0, min(len(c.rows), mostNamed))
	bytes := 0
	var errs spanErrors
	for i := range c.rows {
		row := &c.rows[i]
		wanted := c.session.Wanted()[i]
		name := wanted.Key.Topic
		if row.topic != nil {
			name = row.topic.Name
		}
		bytes += row.size
		partitions = named(partitions, name, wanted.Key.Partition)
		errs.add(name, wanted.Key.Partition, codeOf(row.err))
	}
	span.SetAttributes(
		attribute.StringSlice("kafka.partitions", partitions), attribute.Int("kafka.records.bytes", bytes),
		attribute.Int("kafka.fetch.min.bytes", c.minBytes), attribute.Int("kafka.fetch.max.wait.ms", int(c.request.MaxWaitMillis)),
	)
	errs.tell(span)
}

func named(partitions []string, topic string, partition int32) []string {
	if len(partitions) == mostNamed {
		return partitions
	}
	return append(partitions, fmt.Sprintf("%s-%d", topic, partition))
}

// spanErrors are partitions with Kafka's names of their errors.
type spanErrors []string

func (e *spanErrors) add(topic string, partition int32, code int16) {
	if code != 0 && len(*e) < mostNamed {
		*e = append(*e, fmt.Sprintf("%s-%d: %s", topic, partition, kerr.TypedErrorForCode(code).Message))
	}
}

func (e spanErrors) tell(span trace.Span) {
	if len(e) > 0 {
		span.SetAttributes(attribute.StringSlice("kafka.errors", e))
		span.SetStatus(otelcodes.Error, e[0])
	}
}
