package telemetry

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/metric"
)

// complaintInterval is the time between two warnings of the same kind.
const complaintInterval = 10 * time.Minute

// complaints warn now and then of something that keeps failing, and tell when it works again.
type complaints struct {
	log  zerolog.Logger
	what string

	failures atomic.Int64

	mutex  sync.Mutex
	last   time.Time // zero while all is well
	silent int       // failures since then
}

func newComplaints(log zerolog.Logger, what string) *complaints {
	return &complaints{log: log, what: what}
}

// note takes the result of an attempt.
func (c *complaints) note(err error) {
	if err != nil && !errors.Is(err, context.Canceled) {
		c.failures.Add(1)
	}
	c.mutex.Lock()
	defer c.mutex.Unlock()
	switch {
	case err == nil && !c.last.IsZero():
		c.log.Info().Str("what", c.what).Msg("telemetry is exported again")
		c.last, c.silent = time.Time{}, 0
	case err == nil:
	case errors.Is(err, context.Canceled): // Close has ended the attempt, and makes a last one
	case time.Since(c.last) < complaintInterval:
		c.silent++
	default:
		c.log.Warn().Err(err).Str("what", c.what).Int("failures_before", c.silent).
			Msg("telemetry is not exported, and kaas keeps running; check OTEL_EXPORTER_OTLP_ENDPOINT and the related variables")
		c.last, c.silent = time.Now(), 0
	}
}

// countFailures shows the failures of the signals as a metric.
func countFailures(provider metric.MeterProvider, signals ...*complaints) error {
	_, err := provider.Meter("github.com/kaas-rs/kaas/kaas-telemetry").Int64ObservableCounter("kaas.otlp.export.failures",
		metric.WithUnit("{export}"), metric.WithDescription("OTLP exports that failed, by signal."),
		metric.WithInt64Callback(func(_ context.Context, o metric.Int64Observer) error {
			for _, c := range signals {
				o.Observe(c.failures.Load(), metric.WithAttributes(attribute.String("signal", c.what)))
			}
			return nil
		}))
	return err
}
