package observe

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/metric"
	"go.opentelemetry.io/otel/metric/noop"

	"github.com/kaas-rs/kaas/kaas-coordinator"
)

const meterName = "github.com/kaas-rs/kaas/kaas-broker"

func meterOf(provider metric.MeterProvider) metric.Meter {
	if provider == nil {
		provider = noop.NewMeterProvider()
	}
	return provider.Meter(meterName)
}

// Counters count events of transactions and groups. The protocol server and the log engine
// have instruments of their own.
type Counters struct {
	// Verifications, Reasons and Holds are those of api.Deps.
	Verifications, Reasons metric.Int64Counter
	Holds                  metric.Float64Histogram
	// ShareRecords is for sharepartition.Options, and ShareSessions for sharesession.New.
	ShareRecords  metric.Int64Counter
	ShareSessions metric.Int64UpDownCounter
	// DeadLetters is for deadletter.Options.
	DeadLetters metric.Int64Counter

	markers, failures metric.Int64Counter
	commits, aborts   metric.MeasurementOption
}

// NewCounters creates the instruments. provider may be nil. An error comes from its views.
func NewCounters(provider metric.MeterProvider) (*Counters, error) {
	meter := meterOf(provider)
	m := &Counters{commits: outcome("commit"), aborts: outcome("abort")}
	var errs [8]error
	m.Verifications, errs[0] = meter.Int64Counter("kaas.transactions.verifications", metric.WithUnit("{partition}"),
		metric.WithDescription("Partitions verified with the coordinator before the first records of a transaction, by result."))
	m.markers, errs[1] = meter.Int64Counter("kaas.transactions.markers", metric.WithUnit("{marker}"),
		metric.WithDescription("Transaction markers written, by outcome: commit or abort."))
	m.failures, errs[2] = meter.Int64Counter("kaas.transactions.marker.failures", metric.WithUnit("{marker}"),
		metric.WithDescription("Failed writes of transaction markers, which are retried, by outcome."))
	m.Reasons, errs[3] = meter.Int64Counter("kaas.groups.reasons", metric.WithUnit("{member}"),
		metric.WithDescription("Members that joined or left a group, by request and by the reason that they gave (KIP-800)."))
	m.ShareRecords, errs[4] = meter.Int64Counter("kaas.share.records", metric.WithUnit("{record}"),
		metric.WithDescription("Deliveries to share groups, by outcome: accepted, released, rejected, expired, or dropped at the delivery limit."))
	m.ShareSessions, errs[5] = meter.Int64UpDownCounter("kaas.share.sessions", metric.WithUnit("{session}"),
		metric.WithDescription("Open share sessions. The limit is group.share.max.share.sessions."))
	m.DeadLetters, errs[6] = meter.Int64Counter("kaas.share.dead.letters", metric.WithUnit("{record}"),
		metric.WithDescription("Records for dead-letter topics, by outcome: written, or dropped because the topic could not take them."))
	m.Holds, errs[7] = meter.Float64Histogram("kaas.request.hold.duration", metric.WithUnit("s"),
		metric.WithExplicitBucketBoundaries(0.05, 0.1, 0.25, 0.5, 1, 2, 4),
		metric.WithDescription("Waits of requests for a partition's next leader or a coordinator, by API and outcome: ended or expired."))
	if err := errors.Join(errs[:]...); err != nil {
		return nil, fmt.Errorf("metrics: %w", err)
	}
	return m, nil
}

func outcome(name string) metric.MeasurementOption {
	return metric.WithAttributeSet(attribute.NewSet(attribute.String("outcome", name)))
}

// CountMarkers counts the results of a delivery of transaction markers.
func (m *Counters) CountMarkers(d coordinator.Delivery) coordinator.Delivery {
	return countedDelivery{d, m}
}

type countedDelivery struct {
	next     coordinator.Delivery
	counters *Counters
}

func (d countedDelivery) Deliver(ctx context.Context, m coordinator.Marker, to []coordinator.TransactionPartition) []error {
	errs := d.next.Deliver(ctx, m, to)
	d.counters.delivered(ctx, m.Commit, errs)
	return errs
}

// delivered counts the results of one attempt to deliver a marker.
func (m *Counters) delivered(ctx context.Context, commit bool, errs []error) {
	of, failed := m.aborts, int64(0)
	if commit {
		of = m.commits
	}
	for _, err := range errs {
		if err != nil {
			failed++
		}
	}
	m.markers.Add(ctx, int64(len(errs))-failed, of)
	m.failures.Add(ctx, failed, of)
}

// ErrorName is Kafka's name of an error code.
func ErrorName(code int16) string {
	if code == kerr.NotLeaderForPartition.Code {
		return "NOT_LEADER_OR_FOLLOWER" // kerr has the name from before Kafka 2.6
	}
	return kerr.TypedErrorForCode(code).Message
}
