package telemetry

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

// collector returns the address of a server that takes everything, and what it takes at each path.
func collector(t *testing.T) (url string, taken map[string]chan []byte) {
	t.Helper()
	taken = map[string]chan []byte{"/v1/metrics": make(chan []byte, 1000), "/v1/traces": make(chan []byte, 1000)}
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil || taken[r.URL.Path] == nil {
			t.Errorf("a request to %s: %v", r.URL.Path, err)
			return
		}
		taken[r.URL.Path] <- body
	}))
	t.Cleanup(server.Close)
	return server.URL, taken
}

// await takes until one has all the words, which OTLP contains as they are.
func await(t *testing.T, taken chan []byte, words ...string) {
	t.Helper()
	for {
		body := <-taken
		missing := ""
		for _, word := range words {
			if !bytes.Contains(body, []byte(word)) {
				missing = word
			}
		}
		if missing == "" {
			return
		}
	}
}

func TestProducerIsSeen(t *testing.T) {
	harness.NeedKaas(t)
	url, taken := collector(t)
	broker := harness.Start(t, harness.Options{Env: []string{
		"OTEL_EXPORTER_OTLP_ENDPOINT=" + url, "OTEL_EXPORTER_OTLP_PROTOCOL=http/protobuf", "KAAS_METRIC_EXPORT_INTERVAL=100ms",
		"OTEL_TRACES_SAMPLER_ARG=1", "OTEL_BSP_SCHEDULE_DELAY=100",
	}})
	client, err := kgo.NewClient(kgo.SeedBrokers(broker.Bootstrap()), kgo.AllowAutoTopicCreation())
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	if err := client.ProduceSync(t.Context(), &kgo.Record{Topic: "orders", Value: []byte("x")}).FirstErr(); err != nil {
		t.Fatal(err)
	}
	await(t, taken["/v1/metrics"], "kaas.requests", "Produce", "kaas.broker.id", "go_goroutines")
	await(t, taken["/v1/traces"], "Produce", "orders-0", "kaas.broker.id")
	if scraped := broker.Metrics(t); !strings.Contains(scraped, `kaas_requests_total{api="Produce"`) {
		t.Errorf("no requests in:\n%s", scraped)
	}
}
