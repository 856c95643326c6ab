package telemetry_test

import (
	"context"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	metricservice "go.opentelemetry.io/proto/otlp/collector/metrics/v1"
	traceservice "go.opentelemetry.io/proto/otlp/collector/trace/v1"
	metrics "go.opentelemetry.io/proto/otlp/metrics/v1"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"
)

// push is one request for metrics that a collector has got.
type push struct {
	path string
	*metricservice.ExportMetricsServiceRequest
}

// metric is nil if the push has none of this name.
func (p push) metric(name string) *metrics.Metric {
	for _, scope := range p.GetResourceMetrics()[0].GetScopeMetrics() {
		for _, m := range scope.GetMetrics() {
			if m.GetName() == name {
				return m
			}
		}
	}
	return nil
}

// metricCollector takes metrics by http/protobuf.
type metricCollector struct {
	url     string
	refuses atomic.Int32 // so many of the next requests
	pushes  chan push
}

func startMetricCollector(t *testing.T) *metricCollector {
	t.Helper()
	c := &metricCollector{pushes: make(chan push, 1000)}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if c.refuses.Add(-1) >= 0 {
			http.Error(w, "away", http.StatusServiceUnavailable)
			return
		}
		got := push{r.URL.Path, &metricservice.ExportMetricsServiceRequest{}}
		body, err := io.ReadAll(r.Body)
		if err == nil {
			err = proto.Unmarshal(body, got)
		}
		if err != nil {
			t.Errorf("a push that is no OTLP: %v", err)
		}
		w.Header().Set("content-type", "application/x-protobuf")
		c.pushes <- got
	}))
	t.Cleanup(server.Close)
	c.url = server.URL
	return c
}

// traceCollector takes spans by gRPC.
type traceCollector struct {
	traceservice.UnimplementedTraceServiceServer

	url   string
	spans chan *traceservice.ExportTraceServiceRequest
}

func startTraceCollector(t *testing.T) *traceCollector {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	c := &traceCollector{url: "http://" + listener.Addr().String(), spans: make(chan *traceservice.ExportTraceServiceRequest, 1000)}
	server := grpc.NewServer()
	traceservice.RegisterTraceServiceServer(server, c)
	ended := make(chan error, 1)
	go func() { ended <- server.Serve(listener) }()
	t.Cleanup(func() {
		server.Stop()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})
	return c
}

// Export implements the service of collectors.
func (c *traceCollector) Export(_ context.Context, r *traceservice.ExportTraceServiceRequest) (*traceservice.ExportTraceServiceResponse, error) {
	c.spans <- r
	return &traceservice.ExportTraceServiceResponse{}, nil
}
