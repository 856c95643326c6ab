package telemetry

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/otlptranslator"
	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/metric"
	"go.opentelemetry.io/otel/metric/embedded"
)

// observables gathers the series of observable instruments, beside those of another gatherer. They have
// the names and values that OpenTelemetry's exporter would give them, in the order of their observation.
type observables struct {
	others prometheus.Gatherer

	mu          sync.Mutex // is held while callbacks run, so that unregistering waits for them
	instruments map[metric.Observable]*description
	byName      map[string]*description
	callbacks   []*metric.Callback
}

// description is shared by the instruments that have the same name in Prometheus.
type description struct {
	name, help string
	kind       otlptranslator.MetricType
}

func newObservables(others prometheus.Gatherer) *observables {
	return &observables{others: others, instruments: map[metric.Observable]*description{}, byName: map[string]*description{}}
}

type instrumentConfig interface {
	Unit() string
	Description() string
}

// add ignores an instrument that it knows, as the SDK does.
func (o *observables) add(instrument metric.Observable, name string, kind otlptranslator.MetricType, c instrumentConfig, callback metric.Callback) error {
	namer := otlptranslator.NewMetricNamer("", otlptranslator.UnderscoreEscapingWithSuffixes)
	name, err := namer.Build(otlptranslator.Metric{Name: name, Unit: c.Unit(), Type: kind})
	if err != nil {
		return err
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.instruments[instrument] != nil {
		return nil
	}
	d := cmp.Or(o.byName[name], &description{name, c.Description(), kind})
	if d.kind != kind {
		return nameTaken(name)
	}
	o.byName[name], o.instruments[instrument] = d, d
	o.callbacks = append(o.callbacks, &callback)
	return nil
}

func nameTaken(name string) error { return fmt.Errorf("metrics of two kinds are named %s", name) }

func (o *observables) register(callback metric.Callback) (unregister func()) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.callbacks = append(o.callbacks, &callback)
	return func() {
		o.mu.Lock()
		defer o.mu.Unlock()
		o.callbacks = slices.DeleteFunc(o.callbacks, func(other *metric.Callback) bool { return other == &callback })
	}
}

// Gather implements prometheus.Gatherer.
func (o *observables) Gather() ([]*dto.MetricFamily, error) {
	all, err := o.others.Gather()
	for d, observed := range o.observe() {
		if slices.ContainsFunc(all, func(other *dto.MetricFamily) bool { return other.GetName() == d.name }) {
			return nil, nameTaken(d.name)
		}
		kind := dto.MetricType_GAUGE
		if d.kind == otlptranslator.MetricTypeMonotonicCounter {
			kind = dto.MetricType_COUNTER
		}
		all = append(all, &dto.MetricFamily{Name: &d.name, Help: &d.help, Type: &kind, Metric: observed.series})
	}
	slices.SortFunc(all, func(a, b *dto.MetricFamily) int { return cmp.Compare(a.GetName(), b.GetName()) })
	return all, err
}

func (o *observables) observe() map[*description]family {
	o.mu.Lock()
	defer o.mu.Unlock()
	s := &scrape{instruments: o.instruments, families: map[*description]family{}, labelNames: map[attribute.Key]*string{}}
	for _, callback := range o.callbacks {
		if err := (*callback)(context.Background(), s); err != nil {
			otel.Handle(err) // the other values are still served
		}
	}
	return s.families
}

// scrape is the metric.Observer of one collection.
type scrape struct {
	embedded.Observer

	instruments map[metric.Observable]*description

	mu         sync.Mutex
	families   map[*description]family
	labelNames map[attribute.Key]*string
	// Several instruments are often observed with the same attributes in a row.
	lastAttributes attribute.Distinct
	lastLabels     []*dto.LabelPair
}

type family struct {
	series []*dto.Metric
	values map[attribute.Distinct]*float64
}

func (s *scrape) ObserveInt64(instrument metric.Int64Observable, value int64, options ...metric.ObserveOption) {
	s.observe(instrument, float64(value), options)
}

func (s *scrape) ObserveFloat64(instrument metric.Float64Observable, value float64, options ...metric.ObserveOption) {
	s.observe(instrument, value, options)
}

// observe keeps the last of several values with the same attributes for a gauge, and otherwise their sum.
func (s *scrape) observe(instrument metric.Observable, value float64, options []metric.ObserveOption) {
	d := s.instruments[instrument]
	if d == nil {
		return
	}
	attributes := metric.NewObserveConfig(options).Attributes()
	s.mu.Lock()
	defer s.mu.Unlock()
	f := s.families[d]
	if known := f.values[attributes.Equivalent()]; known != nil {
		if d.kind != otlptranslator.MetricTypeGauge {
			value += *known
		}
		*known = value
		return
	}
	labels, err := s.labelsOf(&attributes)
	if err != nil {
		otel.Handle(fmt.Errorf("metric %s: %w", d.name, err))
		return
	}
	s.families[d] = f.with(d.kind, attributes.Equivalent(), labels, value)
}

// with adds a series, like append.
func (f family) with(kind otlptranslator.MetricType, key attribute.Distinct, labels []*dto.LabelPair, value float64) family {
	if f.values == nil {
		f.values = map[attribute.Distinct]*float64{}
	}
	series := &dto.Metric{Label: labels}
	if kind == otlptranslator.MetricTypeMonotonicCounter {
		series.Counter = &dto.Counter{Value: &value}
	} else {
		series.Gauge = &dto.Gauge{Value: &value}
	}
	f.series = append(f.series, series)
	f.values[key] = &value
	return f
}

func (s *scrape) labelsOf(attributes *attribute.Set) ([]*dto.LabelPair, error) {
	if attributes.Equivalent() == s.lastAttributes {
		return s.lastLabels, nil
	}
	labels := make([]*dto.LabelPair, attributes.Len())
	for i := range labels {
		pair, _ := attributes.Get(i)
		if s.labelNames[pair.Key] == nil {
			name, err := new(otlptranslator.LabelNamer).Build(string(pair.Key))
			if err != nil {
				return nil, err
			}
			s.labelNames[pair.Key] = &name
		}
		// Clients choose some values, and Prometheus refuses a whole page that is not UTF-8.
		labels[i] = &dto.LabelPair{Name: s.labelNames[pair.Key], Value: new(strings.ToValidUTF8(pair.Value.String(), "\ufffd"))}
	}
	s.lastAttributes, s.lastLabels = attributes.Equivalent(), labels
	return labels, nil
}
