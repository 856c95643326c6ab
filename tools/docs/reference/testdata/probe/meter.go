package main

import (
	"go.opentelemetry.io/otel/metric"
	"go.opentelemetry.io/otel/metric/noop"
)

// instruments are those that the broker has created.
var instruments []object

type provider struct{ noop.MeterProvider }

func (provider) Meter(string, ...metric.MeterOption) metric.Meter { return meter{} }

type meter struct{ noop.Meter }

type described interface {
	Unit() string
	Description() string
}

func note(name, constructor string, c described) {
	instruments = append(instruments, object{"Name": name, "Constructor": constructor, "Unit": c.Unit(), "Help": c.Description()})
}

func (m meter) Int64Counter(name string, o ...metric.Int64CounterOption) (metric.Int64Counter, error) {
	note(name, "Int64Counter", metric.NewInt64CounterConfig(o...))
	return m.Meter.Int64Counter(name, o...)
}

func (m meter) Int64ObservableCounter(name string, o ...metric.Int64ObservableCounterOption) (metric.Int64ObservableCounter, error) {
	note(name, "Int64ObservableCounter", metric.NewInt64ObservableCounterConfig(o...))
	return m.Meter.Int64ObservableCounter(name, o...)
}

func (m meter) Int64UpDownCounter(name string, o ...metric.Int64UpDownCounterOption) (metric.Int64UpDownCounter, error) {
	note(name, "Int64UpDownCounter", metric.NewInt64UpDownCounterConfig(o...))
	return m.Meter.Int64UpDownCounter(name, o...)
}

func (m meter) Int64ObservableUpDownCounter(name string, o ...metric.Int64ObservableUpDownCounterOption) (metric.Int64ObservableUpDownCounter, error) {
	note(name, "Int64ObservableUpDownCounter", metric.NewInt64ObservableUpDownCounterConfig(o...))
	return m.Meter.Int64ObservableUpDownCounter(name, o...)
}

func (m meter) Int64Gauge(name string, o ...metric.Int64GaugeOption) (metric.Int64Gauge, error) {
	note(name, "Int64Gauge", metric.NewInt64GaugeConfig(o...))
	return m.Meter.Int64Gauge(name, o...)
}

func (m meter) Int64ObservableGauge(name string, o ...metric.Int64ObservableGaugeOption) (metric.Int64ObservableGauge, error) {
	note(name, "Int64ObservableGauge", metric.NewInt64ObservableGaugeConfig(o...))
	return m.Meter.Int64ObservableGauge(name, o...)
}

func (m meter) Int64Histogram(name string, o ...metric.Int64HistogramOption) (metric.Int64Histogram, error) {
	note(name, "Int64Histogram", metric.NewInt64HistogramConfig(o...))
	return m.Meter.Int64Histogram(name, o...)
}

func (m meter) Float64Counter(name string, o ...metric.Float64CounterOption) (metric.Float64Counter, error) {
	note(name, "Float64Counter", metric.NewFloat64CounterConfig(o...))
	return m.Meter.Float64Counter(name, o...)
}

func (m meter) Float64ObservableCounter(name string, o ...metric.Float64ObservableCounterOption) (metric.Float64ObservableCounter, error) {
	note(name, "Float64ObservableCounter", metric.NewFloat64ObservableCounterConfig(o...))
	return m.Meter.Float64ObservableCounter(name, o...)
}

func (m meter) Float64UpDownCounter(name string, o ...metric.Float64UpDownCounterOption) (metric.Float64UpDownCounter, error) {
	note(name, "Float64UpDownCounter", metric.NewFloat64UpDownCounterConfig(o...))
	return m.Meter.Float64UpDownCounter(name, o...)
}

func (m meter) Float64ObservableUpDownCounter(name string, o ...metric.Float64ObservableUpDownCounterOption) (metric.Float64ObservableUpDownCounter, error) {
	note(name, "Float64ObservableUpDownCounter", metric.NewFloat64ObservableUpDownCounterConfig(o...))
	return m.Meter.Float64ObservableUpDownCounter(name, o...)
}

func (m meter) Float64Gauge(name string, o ...metric.Float64GaugeOption) (metric.Float64Gauge, error) {
	note(name, "Float64Gauge", metric.NewFloat64GaugeConfig(o...))
	return m.Meter.Float64Gauge(name, o...)
}

func (m meter) Float64ObservableGauge(name string, o ...metric.Float64ObservableGaugeOption) (metric.Float64ObservableGauge, error) {
	note(name, "Float64ObservableGauge", metric.NewFloat64ObservableGaugeConfig(o...))
	return m.Meter.Float64ObservableGauge(name, o...)
}

func (m meter) Float64Histogram(name string, o ...metric.Float64HistogramOption) (metric.Float64Histogram, error) {
	note(name, "Float64Histogram", metric.NewFloat64HistogramConfig(o...))
	return m.Meter.Float64Histogram(name, o...)
}
