package telemetry_test

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	"github.com/rs/zerolog"
	"go.opentelemetry.io/otel/attribute"
	otelprometheus "go.opentelemetry.io/otel/exporters/prometheus"
	"go.opentelemetry.io/otel/metric"
	sdkmetric "go.opentelemetry.io/otel/sdk/metric"
)

// observeEachKind returns how often its callback has run.
func observeEachKind(t *testing.T, provider metric.MeterProvider) (calls *int) {
	t.Helper()
	meter := provider.Meter("test")
	size, err1 := meter.Int64ObservableGauge("test.size", metric.WithUnit("By"), metric.WithDescription("A \\ and a\nline."))
	records, err2 := meter.Int64ObservableCounter("test.records", metric.WithUnit("{record}"))
	members, err3 := meter.Int64ObservableUpDownCounter("test.members")
	age, err4 := meter.Float64ObservableGauge("test.age", metric.WithUnit("s"))
	waited, err5 := meter.Float64ObservableCounter("test.waited", metric.WithUnit("s"))
	load, err6 := meter.Float64ObservableUpDownCounter("test.load", metric.WithUnit("1"))
	calls = new(0)
	_, err7 := meter.RegisterCallback(func(_ context.Context, o metric.Observer) error {
		*calls++
		for i := range 12 {
			of := metric.WithAttributes(attribute.String("topic.name", "a\"\\\né"), attribute.Int("partition", i%11))
			for _, instrument := range []metric.Int64Observable{size, records, members} {
				o.ObserveInt64(instrument, int64(i)<<40, of)
			}
			for _, instrument := range []metric.Float64Observable{age, waited, load} {
				o.ObserveFloat64(instrument, float64(i)/4, of)
			}
		}
		return nil
	}, size, records, members, age, waited, load)
	_, err8 := provider.Meter("other").Int64ObservableUpDownCounter("test.members", metric.WithInt64Callback(func(_ context.Context, o metric.Int64Observer) error {
		o.Observe(-1, metric.WithAttributes(attribute.String("topic.name", "other"), attribute.Int("partition", 0)))
		return nil
	}))
	recorded, err9 := meter.Int64Counter("test.recorded")
	if err := errors.Join(err1, err2, err3, err4, err5, err6, err7, err8, err9); err != nil {
		t.Fatal(err)
	}
	recorded.Add(t.Context(), 1)
	return calls
}

func TestObservedSeriesAreThoseOfTheStandardExporter(t *testing.T) {
	registry := prometheus.NewRegistry()
	standard, err := otelprometheus.New(otelprometheus.WithRegisterer(registry), otelprometheus.WithoutScopeInfo(), otelprometheus.WithoutTargetInfo())
	if err != nil {
		t.Fatal(err)
	}
	observeEachKind(t, sdkmetric.NewMeterProvider(sdkmetric.WithReader(standard)))
	want := httptest.NewRecorder()
	promhttp.HandlerFor(registry, promhttp.HandlerOpts{}).ServeHTTP(want, httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/", nil))

	made := open(t, zerolog.Nop(), nil)
	defer made.Close()
	calls := observeEachKind(t, made.MeterProvider())
	got := slices.DeleteFunc(sortedLines(scrape(t, made)), func(line string) bool { return !strings.Contains(line, "test_") })
	if want := sortedLines(want.Body.String()); !slices.Equal(got, want) || len(got) < 6*11 {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
	if *calls != 1 {
		t.Errorf("one scrape runs the callback %d times", *calls)
	}
}

func sortedLines(text string) []string { return slices.Sorted(strings.Lines(text)) }

func TestUnregisteredCallbackIsNotScraped(t *testing.T) {
	made := open(t, zerolog.Nop(), nil)
	defer made.Close()
	meter := made.MeterProvider().Meter("test")
	gauge, err := meter.Int64ObservableGauge("test.gauge")
	if err != nil {
		t.Fatal(err)
	}
	registration, err := meter.RegisterCallback(func(_ context.Context, o metric.Observer) error {
		o.ObserveInt64(gauge, 7)
		return nil
	}, gauge)
	if err != nil {
		t.Fatal(err)
	}
	mention(t, scrape(t, made), "test_gauge 7")
	if err := registration.Unregister(); err != nil {
		t.Fatal(err)
	}
	if page := scrape(t, made); strings.Contains(page, "test_gauge") {
		t.Error(page)
	}
}

func TestLabelThatIsNotUTF8DoesNotFailTheScrape(t *testing.T) {
	made := open(t, zerolog.Nop(), nil)
	defer made.Close()
	_, err := made.MeterProvider().Meter("test").Int64ObservableGauge("test.offset", metric.WithInt64Callback(func(_ context.Context, o metric.Int64Observer) error {
		o.Observe(7, metric.WithAttributes(attribute.String("group", "a\xff")))
		return nil
	}))
	if err != nil {
		t.Fatal(err)
	}
	if page := scrape(t, made); !strings.Contains(page, "test_offset{group=\"a\ufffd\"} 7") {
		t.Error(page)
	}
}
