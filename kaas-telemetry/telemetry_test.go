package telemetry_test

import (
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync"
	"testing"

	"github.com/rs/zerolog"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/metric"
	common "go.opentelemetry.io/proto/otlp/common/v1"

	"github.com/kaas-rs/kaas/kaas-telemetry"
)

// open makes the providers under these variables and no others of OpenTelemetry.
func open(t *testing.T, log zerolog.Logger, variables map[string]string) *telemetry.Telemetry {
	t.Helper()
	set(t, variables)
	made, err := telemetry.New(t.Context(), telemetry.Options{
		Process: telemetry.Process{Version: "v1.2.3", Cluster: "orders", BrokerID: 7, Pod: "orders-7", Namespace: "kafka"},
		Logger:  log,
	})
	if err != nil {
		t.Fatal(err)
	}
	return made
}

func set(t *testing.T, variables map[string]string) {
	t.Helper()
	for _, variable := range os.Environ() {
		if name, _, _ := strings.Cut(variable, "="); strings.HasPrefix(name, "OTEL_") {
			t.Setenv(name, "")
		}
	}
	for name, value := range variables {
		t.Setenv(name, value)
	}
}

func count(t *testing.T, made *telemetry.Telemetry) {
	t.Helper()
	records, err := made.MeterProvider().Meter("test").Int64Counter("test.records")
	if err != nil {
		t.Fatal(err)
	}
	records.Add(t.Context(), 3)
}

// scrape asks as Prometheus does.
func scrape(t *testing.T, made *telemetry.Telemetry) string {
	t.Helper()
	answer := httptest.NewRecorder()
	made.Handler().ServeHTTP(answer, httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/metrics", nil))
	if answer.Code != http.StatusOK {
		t.Errorf("status %d", answer.Code)
	}
	return answer.Body.String()
}

func mention(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("no %q in:\n%s", part, text)
		}
	}
}

func TestNoEndpoint(t *testing.T) {
	made := open(t, zerolog.Nop(), nil)
	if made.TracerProvider() != nil {
		t.Error("there are traces that nobody wants")
	}
	count(t, made)
	seconds, err := made.MeterProvider().Meter("test").Float64Histogram("test.duration")
	if err != nil {
		t.Fatal(err)
	}
	seconds.Record(t.Context(), 0.002)
	mention(t, scrape(t, made), "\ntest_records_total 3\n", `test_duration_bucket{le="0.001"} 0`, `test_duration_bucket{le="0.0025"} 1`,
		"target_info{", `service_instance_id="orders-7"`)
	if err := made.Close(); err != nil {
		t.Error(err)
	}
}

func TestRuntimeMetrics(t *testing.T) {
	set(t, nil)
	made, err := telemetry.New(t.Context(), telemetry.Options{Runtime: true})
	if err != nil {
		t.Fatal(err)
	}
	defer made.Close()
	mention(t, scrape(t, made), "\ngo_goroutines ", "\ngo_memstats_heap_alloc_bytes ", "\ngo_gc_gomemlimit_bytes ", "\nprocess_cpu_seconds_total ")
}

// Each partition of a large cluster has a series of its own.
func TestManySeries(t *testing.T) {
	made := open(t, zerolog.Nop(), nil)
	records, err := made.MeterProvider().Meter("test").Int64Counter("test.records")
	if err != nil {
		t.Fatal(err)
	}
	const partitions = 3000
	for partition := range partitions {
		records.Add(t.Context(), 1, metric.WithAttributes(attribute.Int("partition", partition)))
	}
	if got := strings.Count(scrape(t, made), "\ntest_records_total{partition="); got != partitions {
		t.Errorf("%d series, want %d", got, partitions)
	}
}

func TestMetricsArePushed(t *testing.T) {
	const path = "/api/v1/otlp/v1/metrics" // of Prometheus
	for name, test := range map[string]struct{ variable, path, want string }{
		"to an endpoint of their own": {"OTEL_EXPORTER_OTLP_METRICS_ENDPOINT", path, path},
		"to a collector":              {"OTEL_EXPORTER_OTLP_ENDPOINT", "", "/v1/metrics"},
	} {
		t.Run(name, func(t *testing.T) {
			collector := startMetricCollector(t)
			made := open(t, zerolog.Nop(), map[string]string{
				test.variable: collector.url + test.path, "OTEL_EXPORTER_OTLP_PROTOCOL": "http/protobuf", "KAAS_METRIC_EXPORT_INTERVAL": "5ms",
			})
			count(t, made)
			got := <-collector.pushes
			for got.metric("test.records") == nil { // before the count
				got = <-collector.pushes
			}
			if got.path != test.want {
				t.Errorf("pushed to %s, want %s", got.path, test.want)
			}
			if value := got.metric("test.records").GetSum().GetDataPoints()[0].GetAsInt(); value != 3 {
				t.Errorf("test.records is %d", value)
			}
			checkResource(t, got.GetResourceMetrics()[0].GetResource().GetAttributes())
			if err := made.Close(); err != nil {
				t.Error(err)
			}
		})
	}
}

func checkResource(t *testing.T, attributes []*common.KeyValue) {
	t.Helper()
	got := map[string]string{}
	for _, attribute := range attributes {
		got[attribute.GetKey()] = attribute.GetValue().GetStringValue()
	}
	for key, want := range map[string]string{
		"service.name": "orders", "service.namespace": "kafka", "service.instance.id": "orders-7", "service.version": "v1.2.3",
		"k8s.pod.name": "orders-7", "k8s.namespace.name": "kafka", "kaas.cluster.name": "orders",
	} {
		if got[key] != want {
			t.Errorf("%s is %q, want %q", key, got[key], want)
		}
	}
}

// What was counted since the last push is not lost at the end.
func TestCloseSendsTheRest(t *testing.T) {
	metrics, traces := startMetricCollector(t), startTraceCollector(t)
	made := open(t, zerolog.Nop(), map[string]string{
		"OTEL_EXPORTER_OTLP_METRICS_ENDPOINT": metrics.url, "OTEL_EXPORTER_OTLP_TRACES_ENDPOINT": traces.url, "OTEL_TRACES_SAMPLER_ARG": "1",
	})
	count(t, made)
	_, span := made.TracerProvider().Tracer("test").Start(t.Context(), "Produce")
	span.End()
	if err := made.Close(); err != nil {
		t.Fatal(err)
	}
	if got := <-metrics.pushes; got.metric("test.records") == nil {
		t.Errorf("pushed %v", got)
	}
	got := (<-traces.spans).GetResourceSpans()[0]
	if name := got.GetScopeSpans()[0].GetSpans()[0].GetName(); name != "Produce" {
		t.Errorf("a span named %s", name)
	}
	checkResource(t, got.GetResource().GetAttributes())
}

func TestSamplingRatio(t *testing.T) {
	traces := startTraceCollector(t)
	made := open(t, zerolog.Nop(), map[string]string{"OTEL_EXPORTER_OTLP_ENDPOINT": traces.url, "OTEL_EXPORTER_OTLP_PROTOCOL": "grpc", "OTEL_TRACES_SAMPLER_ARG": "0"})
	_, span := made.TracerProvider().Tracer("test").Start(t.Context(), "Produce")
	if span.IsRecording() {
		t.Error("a span is kept that is not wanted")
	}
	span.End()
	_ = made.Close() // metrics have no service in this collector
	if len(traces.spans) > 0 {
		t.Error("a span was sent")
	}
}

func TestWrongVariables(t *testing.T) {
	for name, test := range map[string]struct {
		variables map[string]string
		want      string
	}{
		"an address": {
			map[string]string{"OTEL_EXPORTER_OTLP_ENDPOINT": "collector:4317"},
			`OTEL_EXPORTER_OTLP_ENDPOINT is "collector:4317": write a URL`,
		},
		"a protocol": {
			map[string]string{"OTEL_EXPORTER_OTLP_METRICS_ENDPOINT": "http://collector", "OTEL_EXPORTER_OTLP_METRICS_PROTOCOL": "http/json"},
			`OTEL_EXPORTER_OTLP_METRICS_PROTOCOL is "http/json": write grpc or http/protobuf`,
		},
		"a number":     {map[string]string{"KAAS_METRIC_EXPORT_INTERVAL": "30"}, `KAAS_METRIC_EXPORT_INTERVAL is "30": write seconds`},
		"a percentage": {map[string]string{"OTEL_EXPORTER_OTLP_TRACES_ENDPOINT": "http://collector", "OTEL_TRACES_SAMPLER_ARG": "10"}, `OTEL_TRACES_SAMPLER_ARG is "10"`},
	} {
		t.Run(name, func(t *testing.T) {
			set(t, test.variables)
			_, err := telemetry.New(t.Context(), telemetry.Options{})
			if err == nil || !strings.Contains(err.Error(), test.want) {
				t.Errorf("%v, want %s", err, test.want)
			}
		})
	}
}

// text is written by one goroutine and read by another.
type text struct {
	mutex sync.Mutex
	strings.Builder
}

func (l *text) Write(p []byte) (int, error) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	return l.Builder.Write(p)
}

// An endpoint that is unavailable for long is in the log once, and so is its return.
func TestEndpointThatComesBack(t *testing.T) {
	collector := startMetricCollector(t)
	collector.refuses.Store(20)
	var log text
	made := open(t, zerolog.New(&log), map[string]string{"OTEL_EXPORTER_OTLP_METRICS_ENDPOINT": collector.url, "KAAS_METRIC_EXPORT_INTERVAL": "1ms"})
	<-collector.pushes
	mention(t, scrape(t, made), `kaas_otlp_export_failures_total{signal="metrics"} 20`, `kaas_otlp_export_failures_total{signal="traces"} 0`)
	if err := made.Close(); err != nil {
		t.Error(err)
	}
	lines := strings.Split(strings.TrimSpace(log.String()), "\n")
	if len(lines) != 2 {
		t.Fatalf("the log has %d lines:\n%s", len(lines), log.String())
	}
	mention(t, lines[0], `"warn"`, `"metrics"`, "away", "telemetry is not exported")
	mention(t, lines[1], `"info"`, "exported again")
}

// The process ends although an endpoint takes the last metrics and never answers.
func TestCloseDoesNotWaitForever(t *testing.T) {
	released := make(chan struct{})
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { <-released }))
	defer server.Close()
	defer close(released)
	made := open(t, zerolog.Nop(), map[string]string{"OTEL_EXPORTER_OTLP_METRICS_ENDPOINT": server.URL, "OTEL_EXPORTER_OTLP_TRACES_ENDPOINT": server.URL})
	count(t, made)
	_ = made.Close() // the log tells of it
}
