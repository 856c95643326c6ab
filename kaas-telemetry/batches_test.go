package telemetry_test

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/rs/zerolog"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/metric"
	metricservice "go.opentelemetry.io/proto/otlp/collector/metrics/v1"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"
)

// pointCounter counts the points of test.offset and test.observed. It accepts requests of up to 4 MiB.
type pointCounter struct {
	metricservice.UnimplementedMetricsServiceServer

	points, requests atomic.Int64
}

// Export implements the service of collectors.
func (c *pointCounter) Export(_ context.Context, r *metricservice.ExportMetricsServiceRequest) (*metricservice.ExportMetricsServiceResponse, error) {
	points := 0
	for _, name := range []string{"test.offset", "test.observed"} {
		points += len(push{"", r}.metric(name).GetGauge().GetDataPoints())
	}
	if points > 0 {
		c.points.Add(int64(points))
		c.requests.Add(1)
	}
	return &metricservice.ExportMetricsServiceResponse{}, nil
}

func (c *pointCounter) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var request metricservice.ExportMetricsServiceRequest
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, 4<<20))
	if err != nil || proto.Unmarshal(body, &request) != nil {
		w.WriteHeader(http.StatusRequestEntityTooLarge)
		return
	}
	_, _ = c.Export(r.Context(), &request)
}

func (c *pointCounter) listen(t *testing.T, protocol string) (url string) {
	t.Helper()
	if protocol != "grpc" {
		server := httptest.NewServer(c)
		t.Cleanup(server.Close)
		return server.URL
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	server := grpc.NewServer()
	metricservice.RegisterMetricsServiceServer(server, c)
	go func() { _ = server.Serve(listener) }()
	t.Cleanup(server.Stop)
	return "http://" + listener.Addr().String()
}

func TestManySeriesArriveInBatches(t *testing.T) {
	const series = 20_000
	for name, c := range map[string]struct {
		protocol, batch string
		requests        int64
	}{
		"gRPC":           {"grpc", "", 10},
		"HTTP":           {"http/protobuf", "", 10},
		"own batch size": {"grpc", "1000", 20},
	} {
		t.Run(name, func(t *testing.T) {
			var collector pointCounter
			made := open(t, zerolog.Nop(), map[string]string{
				"OTEL_EXPORTER_OTLP_METRICS_ENDPOINT": collector.listen(t, c.protocol), "OTEL_EXPORTER_OTLP_PROTOCOL": c.protocol,
				"OTEL_METRIC_EXPORT_MAX_BATCH_SIZE": c.batch, "KAAS_METRIC_EXPORT_INTERVAL": "1h",
			})
			defer made.Close()
			offsets, err := made.MeterProvider().Meter("test").Int64Gauge("test.offset")
			if err != nil {
				t.Fatal(err)
			}
			topic := attribute.String("topic", strings.Repeat("t", 249))
			of := func(i int) metric.MeasurementOption {
				return metric.WithAttributes(topic, attribute.String("group", fmt.Sprint("group-", i)))
			}
			for i := range series / 2 {
				offsets.Record(t.Context(), 1, of(i))
			}
			observe := metric.WithInt64Callback(func(_ context.Context, o metric.Int64Observer) error {
				for i := range series / 2 {
					o.Observe(1, of(i))
				}
				return nil
			})
			if _, err := made.MeterProvider().Meter("test").Int64ObservableGauge("test.observed", observe); err != nil {
				t.Fatal(err)
			}
			if err := made.MeterProvider().(interface {
				ForceFlush(ctx context.Context) error
			}).ForceFlush(t.Context()); err != nil {
				t.Fatal(err)
			}
			if points, requests := collector.points.Load(), collector.requests.Load(); points != series || requests < c.requests {
				t.Errorf("%d points arrived in %d requests, want %d in at least %d", points, requests, series, c.requests)
			}
		})
	}
}
