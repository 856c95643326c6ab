package metrics

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/sdk/metric"
	"go.opentelemetry.io/otel/sdk/metric/metricdata"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testwait"
)

const waitTimeout = 30 * time.Second

// measured is a broker in memory whose metrics are read.
type measured struct {
	*broker.Broker
	t           testing.TB
	reader      *metric.ManualReader
	mutex       sync.Mutex
	instruments map[string]metric.Instrument
}

// start runs a broker until the test ends.
func start(t testing.TB, o broker.Options, arguments ...string) *measured {
	t.Helper()
	m := &measured{t: t, reader: metric.NewManualReader(), instruments: make(map[string]metric.Instrument)}
	// The SDK shows each instrument that is created to a view, also those that never have data.
	note := func(i metric.Instrument) (metric.Stream, bool) {
		m.mutex.Lock()
		defer m.mutex.Unlock()
		m.instruments[i.Name] = i
		return metric.Stream{}, false
	}
	o.MeterProvider = metric.NewMeterProvider(metric.WithReader(m.reader), metric.WithView(note), metric.WithCardinalityLimit(0))
	var err error
	arguments = append(arguments, "--health-addr", "off", "--listeners", "PLAINTEXT://127.0.0.1:0", "--override", "group.initial.rebalance.delay.ms=0")
	if o.Config, err = config.Load(config.Input{Args: arguments}); err != nil {
		t.Fatal(err)
	}
	o.MayCreateCluster = func(context.Context) error { return nil }
	if m.Broker, err = broker.Open(t.Context(), o); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- m.Run(ctx) }()
	t.Cleanup(func() {
		cancel()
		<-ended
	})
	return m
}

func (m *measured) within() context.Context {
	ctx, cancel := context.WithTimeout(m.t.Context(), waitTimeout)
	m.t.Cleanup(cancel)
	return ctx
}

func (m *measured) client(options ...kgo.Opt) *kgo.Client {
	m.t.Helper()
	client, err := kgo.NewClient(append([]kgo.Opt{kgo.SeedBrokers(m.Addr("PLAINTEXT").String())}, options...)...)
	if err != nil {
		m.t.Fatal(err)
	}
	m.t.Cleanup(client.Close)
	return client
}

// collect is what an exporter does at each interval. It fails the test when an instrument keeps it
// waiting.
func (m *measured) collect() series {
	m.t.Helper()
	var data metricdata.ResourceMetrics
	collected := make(chan error, 1)
	go func() { collected <- m.reader.Collect(context.Background(), &data) }()
	select {
	case err := <-collected:
		if err != nil {
			m.t.Fatal(err)
		}
	case <-time.After(waitTimeout):
		m.t.Fatal("metrics are not collected")
	}
	found := series{}
	for _, scope := range data.ScopeMetrics {
		for _, of := range scope.Metrics {
			found.add(of)
		}
	}
	return found
}

// series are values by name of the metric and by attributes, written key=value and in order of
// their keys. Of histograms it is the count.
type series map[string]map[string]float64

func (s series) add(of metricdata.Metrics) {
	if s[of.Name] == nil {
		s[of.Name] = make(map[string]float64)
	}
	switch data := of.Data.(type) {
	case metricdata.Sum[int64]:
		addPoints(s[of.Name], data.DataPoints)
	case metricdata.Sum[float64]:
		addPoints(s[of.Name], data.DataPoints)
	case metricdata.Gauge[int64]:
		addPoints(s[of.Name], data.DataPoints)
	case metricdata.Gauge[float64]:
		addPoints(s[of.Name], data.DataPoints)
	case metricdata.Histogram[float64]:
		for _, point := range data.DataPoints {
			s[of.Name][text(point.Attributes)] = float64(point.Count)
		}
	}
}

func addPoints[N int64 | float64](into map[string]float64, points []metricdata.DataPoint[N]) {
	for _, point := range points {
		into[text(point.Attributes)] = float64(point.Value)
	}
}

func text(attributes attribute.Set) string {
	return attributes.Encoded(attribute.DefaultEncoder())
}

// names lists the metrics that have data.
func (s series) names() []string { return slices.Sorted(maps.Keys(s)) }

// await collects until a series has a value.
func (m *measured) await(name, attributes string, want float64) series {
	m.t.Helper()
	var found series
	testwait.Eventually(m.t, waitTimeout, func() error {
		found = m.collect()
		if got, there := found[name][attributes]; there && got == want {
			return nil
		}
		return fmt.Errorf("%s has %v, want %v for %s", name, found[name], want, attributes)
	})
	return found
}
