package telemetry

import (
	"context"
	"errors"

	"github.com/prometheus/otlptranslator"
	"go.opentelemetry.io/otel/metric"
	"go.opentelemetry.io/otel/metric/embedded"
	sdkmetric "go.opentelemetry.io/otel/sdk/metric"
	"go.opentelemetry.io/otel/sdk/metric/metricdata"
)

// meterProvider takes observable instruments past the SDK for a scrape. They have a series for each
// partition and each committed offset, and the SDK, its exporter and Prometheus's registry would each
// copy them all. A push gets them from the same callbacks, through an SDK provider of their own: the
// other provider would also run the callbacks for each scrape.
type meterProvider struct {
	*sdkmetric.MeterProvider // has the other instruments, and pushes the metrics of both

	pushed  *sdkmetric.MeterProvider
	scraped *observables
}

// Meter implements metric.MeterProvider.
func (p *meterProvider) Meter(name string, o ...metric.MeterOption) metric.Meter {
	return meter{p.MeterProvider.Meter(name, o...), p.pushed.Meter(name, o...), p.scraped}
}

// Shutdown pushes the last values before it ends their source.
func (p *meterProvider) Shutdown(ctx context.Context) error {
	return errors.Join(p.MeterProvider.Shutdown(ctx), p.pushed.Shutdown(ctx))
}

// readerProducer hands the metrics of one provider to the reader of another.
type readerProducer struct{ reader *sdkmetric.ManualReader }

// Produce implements sdkmetric.Producer.
func (p readerProducer) Produce(ctx context.Context) ([]metricdata.ScopeMetrics, error) {
	var collected metricdata.ResourceMetrics
	err := p.reader.Collect(ctx, &collected)
	return collected.ScopeMetrics, err
}

type meter struct {
	metric.Meter

	pushed  metric.Meter
	scraped *observables
}

func (m meter) RegisterCallback(f metric.Callback, instruments ...metric.Observable) (metric.Registration, error) {
	pushed, err := m.pushed.RegisterCallback(f, instruments...)
	if err != nil || f == nil || len(instruments) == 0 {
		return pushed, err
	}
	return registration{Registration: pushed, unregisterScraped: m.scraped.register(f)}, nil
}

type registration struct {
	metric.Registration

	unregisterScraped func()
}

func (r registration) Unregister() error {
	r.unregisterScraped()
	return r.Registration.Unregister()
}

func (m meter) Int64ObservableGauge(name string, o ...metric.Int64ObservableGaugeOption) (metric.Int64ObservableGauge, error) {
	made, err := m.pushed.Int64ObservableGauge(name, o...)
	c := metric.NewInt64ObservableGaugeConfig(o...)
	return made, errors.Join(err, m.scraped.add(made, name, otlptranslator.MetricTypeGauge, c, int64Callback(made, c.Callbacks())))
}

func (m meter) Int64ObservableCounter(name string, o ...metric.Int64ObservableCounterOption) (metric.Int64ObservableCounter, error) {
	made, err := m.pushed.Int64ObservableCounter(name, o...)
	c := metric.NewInt64ObservableCounterConfig(o...)
	return made, errors.Join(err, m.scraped.add(made, name, otlptranslator.MetricTypeMonotonicCounter, c, int64Callback(made, c.Callbacks())))
}

func (m meter) Int64ObservableUpDownCounter(name string, o ...metric.Int64ObservableUpDownCounterOption) (metric.Int64ObservableUpDownCounter, error) {
	made, err := m.pushed.Int64ObservableUpDownCounter(name, o...)
	c := metric.NewInt64ObservableUpDownCounterConfig(o...)
	return made, errors.Join(err, m.scraped.add(made, name, otlptranslator.MetricTypeNonMonotonicCounter, c, int64Callback(made, c.Callbacks())))
}

func (m meter) Float64ObservableGauge(name string, o ...metric.Float64ObservableGaugeOption) (metric.Float64ObservableGauge, error) {
	made, err := m.pushed.Float64ObservableGauge(name, o...)
	c := metric.NewFloat64ObservableGaugeConfig(o...)
	return made, errors.Join(err, m.scraped.add(made, name, otlptranslator.MetricTypeGauge, c, float64Callback(made, c.Callbacks())))
}

func (m meter) Float64ObservableCounter(name string, o ...metric.Float64ObservableCounterOption) (metric.Float64ObservableCounter, error) {
	made, err := m.pushed.Float64ObservableCounter(name, o...)
	c := metric.NewFloat64ObservableCounterConfig(o...)
	return made, errors.Join(err, m.scraped.add(made, name, otlptranslator.MetricTypeMonotonicCounter, c, float64Callback(made, c.Callbacks())))
}

func (m meter) Float64ObservableUpDownCounter(name string, o ...metric.Float64ObservableUpDownCounterOption) (metric.Float64ObservableUpDownCounter, error) {
	made, err := m.pushed.Float64ObservableUpDownCounter(name, o...)
	c := metric.NewFloat64ObservableUpDownCounterConfig(o...)
	return made, errors.Join(err, m.scraped.add(made, name, otlptranslator.MetricTypeNonMonotonicCounter, c, float64Callback(made, c.Callbacks())))
}

// int64Callback runs the callbacks from the options of an instrument.
func int64Callback(instrument metric.Int64Observable, callbacks []metric.Int64Callback) metric.Callback {
	return func(ctx context.Context, o metric.Observer) (err error) {
		for _, f := range callbacks {
			err = errors.Join(err, f(ctx, int64Observer{to: o, instrument: instrument}))
		}
		return err
	}
}

type int64Observer struct {
	embedded.Int64Observer

	to         metric.Observer
	instrument metric.Int64Observable
}

func (o int64Observer) Observe(value int64, options ...metric.ObserveOption) {
	o.to.ObserveInt64(o.instrument, value, options...)
}

// float64Callback runs the callbacks from the options of an instrument.
func float64Callback(instrument metric.Float64Observable, callbacks []metric.Float64Callback) metric.Callback {
	return func(ctx context.Context, o metric.Observer) (err error) {
		for _, f := range callbacks {
			err = errors.Join(err, f(ctx, float64Observer{to: o, instrument: instrument}))
		}
		return err
	}
}

type float64Observer struct {
	embedded.Float64Observer

	to         metric.Observer
	instrument metric.Float64Observable
}

func (o float64Observer) Observe(value float64, options ...metric.ObserveOption) {
	o.to.ObserveFloat64(o.instrument, value, options...)
}
