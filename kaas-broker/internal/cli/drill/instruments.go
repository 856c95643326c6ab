package drill

import (
	"cmp"
	"context"
	"errors"
	"sync/atomic"
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/metric"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// unavailableAfter is the stall from which the cluster counts as unavailable. It is several times
// canaryInterval.
const unavailableAfter = 5 * time.Second

// instruments are the metrics of a canary.
type instruments struct {
	latency    metric.Float64Histogram
	violations metric.Int64Counter
	// workloads stay those of the last session until the next one runs, so a failed start is a stall.
	workloads atomic.Pointer[[]*workload]
}

func newInstruments(meters metric.MeterProvider) (*instruments, error) {
	meter, i := meters.Meter("github.com/kaas-rs/kaas/kaas-broker/internal/cli/drill"), &instruments{}
	i.workloads.Store(new([]*workload))
	var errs [4]error
	i.latency, errs[0] = meter.Float64Histogram("kaas.drill.latency", metric.WithUnit("s"),
		metric.WithDescription("Time from sending a record until it is acknowledged (produce), or read by the group (consume)."),
		metric.WithExplicitBucketBoundaries(0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30))
	i.violations, errs[1] = meter.Int64Counter("kaas.drill.violations", metric.WithDescription("Violations that the canary has found."))
	_, errs[2] = meter.Float64ObservableGauge("kaas.drill.stall", metric.WithUnit("s"), metric.WithFloat64Callback(i.observeStalls),
		metric.WithDescription("Time since an operation has last succeeded, in its slowest partition."))
	_, errs[3] = meter.Int64ObservableGauge("kaas.drill.available", metric.WithInt64Callback(i.observeAvailability),
		metric.WithDescription("1 if all clients of a volume have succeeded in the last 5 seconds, otherwise 0."))
	if err := errors.Join(errs[:]...); err != nil {
		return nil, err
	}
	i.count(context.Background(), Counts{}) // an alert sees no increase in a series that begins at 1
	return i, nil
}

func volumeOf(w *workload) attribute.KeyValue {
	return attribute.String("volume", cmp.Or(w.volume, assignment.DefaultVolume))
}

func labels(w *workload, op operation) metric.MeasurementOption {
	return metric.WithAttributes(volumeOf(w), attribute.String("operation", string(op)))
}

func (i *instruments) observe(w *workload, op operation, latency time.Duration) {
	i.latency.Record(context.Background(), latency.Seconds(), labels(w, op))
}

func (i *instruments) count(ctx context.Context, found Counts) {
	for kind, count := range found.byKind() {
		i.violations.Add(ctx, int64(*count), metric.WithAttributes(attribute.String("kind", kind)))
	}
}

func (i *instruments) observeStalls(_ context.Context, o metric.Float64Observer) error {
	for _, w := range *i.workloads.Load() {
		for op, stall := range w.progress.stalls() {
			o.Observe(stall.Seconds(), labels(w, op))
		}
	}
	return nil
}

func (i *instruments) observeAvailability(_ context.Context, o metric.Int64Observer) error {
	for _, w := range *i.workloads.Load() {
		available := int64(1)
		for op, stall := range w.progress.stalls() {
			if op != opCheck && stall > unavailableAfter {
				available = 0
			}
		}
		o.Observe(available, metric.WithAttributes(volumeOf(w)))
	}
	return nil
}
