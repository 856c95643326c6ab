package main

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/kaas-rs/kaas/kaas-operator/internal/traced"
)

func TestExport(t *testing.T) {
	var mutex sync.Mutex
	received := map[string]string{} // protobuf keeps strings as they are
	collector := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		mutex.Lock()
		defer mutex.Unlock()
		received[r.URL.Path] += string(body)
	}))
	defer collector.Close()
	t.Setenv("OTEL_EXPORTER_OTLP_ENDPOINT", collector.URL)
	t.Setenv("OTEL_EXPORTER_OTLP_PROTOCOL", "http/protobuf")
	t.Setenv("OTEL_TRACES_SAMPLER", "always_on")
	o, err := readOptions(environmentWith("KAAS_CLUSTER_NAME", "shop"), io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	end, err := export(t.Context(), &o, "pod-7")
	if err != nil {
		t.Fatal(err)
	}
	refusal := errors.New("the quota is used up")
	failing := reconcile.Func(func(context.Context, reconcile.Request) (reconcile.Result, error) { return reconcile.Result{}, refusal })
	if _, err := traced.Reconciler("kafkauser", failing).Reconcile(t.Context(), reconcile.Request{}); !errors.Is(err, refusal) {
		t.Errorf("the reconciler returns %v", err)
	}
	page := httptest.NewRecorder()
	o.MetricsHandler.ServeHTTP(page, httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/metrics", nil))
	end()

	mutex.Lock()
	defer mutex.Unlock()
	received["/metrics"] = page.Body.String()
	for path, parts := range map[string][]string{
		"/metrics":    {"go_goroutines", "kaas_otlp_export_failures_total"},
		"/v1/metrics": {"go_goroutines", "kaas.otlp.export.failures", "shop-operator", "pod-7"},
		"/v1/traces":  {"reconcile kafkauser", refusal.Error(), "shop-operator"},
	} {
		for _, part := range parts {
			if !strings.Contains(received[path], part) {
				t.Errorf("%s lacks %q", path, part)
			}
		}
	}
}
