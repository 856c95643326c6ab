package storage

import (
	"context"
	"errors"

	"go.opentelemetry.io/otel/metric"
)

// registerGauges reports what the engine's partitions have accumulated.
func (e *Engine) registerGauges(meter metric.Meter) (metric.Registration, error) {
	segments, segmentsErr := meter.Int64ObservableGauge("kaas.storage.segments", metric.WithUnit("{segment}"),
		metric.WithDescription("Local segments of the partitions that this broker leads."))
	producers, producersErr := meter.Int64ObservableGauge("kaas.storage.producer.states", metric.WithUnit("{state}"),
		metric.WithDescription("Producer states in this broker's memory: one for each idempotent producer and partition."))
	tails, tailsErr := meter.Int64ObservableGauge("kaas.storage.tails.size", metric.WithUnit("By"),
		metric.WithDescription("Bytes after the recovery points of this broker's partitions, which a failover has to copy."))
	if err := errors.Join(segmentsErr, producersErr, tailsErr); err != nil {
		return nil, err
	}
	return meter.RegisterCallback(func(_ context.Context, o metric.Observer) error {
		var segmentCount, producerCount int
		var tailBytes int64
		for _, p := range e.snapshot().all {
			segmentCount += len(*p.segments.Load())
			producerCount += p.producerCount()
			tailBytes += p.tailBytes()
		}
		o.ObserveInt64(segments, int64(segmentCount))
		o.ObserveInt64(producers, int64(producerCount))
		o.ObserveInt64(tails, tailBytes)
		return nil
	}, segments, producers, tails)
}
