//go:build kubernetes

package main

import (
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
	"github.com/kaas-rs/kaas/kaas-k8s/internal/identity"
)

func TestCallsAreMeasured(t *testing.T) {
	server := httptest.NewServer(http.NotFoundHandler())
	defer server.Close()
	p := &pod{Pod: &identity.Pod{}}
	api, err := newClient(&rest.Config{Host: server.URL, WrapTransport: p.calls.wrap})
	if err != nil {
		t.Fatal(err)
	}
	exported, err := p.export(t.Context(), &broker.Options{Config: &config.Config{}})
	if err != nil {
		t.Fatal(err)
	}
	defer exported.Close()
	ctx, name := t.Context(), metav1.ObjectMeta{Namespace: "data", Name: "one"}
	_ = api.Get(ctx, client.ObjectKey{Namespace: "data", Name: "one"}, &corev1.Pod{})
	_ = api.List(ctx, &v1alpha1.KafkaUserList{}, client.InNamespace("data"))
	_, _ = api.Watch(ctx, &v1alpha1.KafkaTopicList{}, client.InNamespace("data"))
	_ = api.Status().Update(ctx, &v1alpha1.KafkaTopic{ObjectMeta: name})
	expired, cancel := context.WithCancel(ctx)
	cancel()
	request := httptest.NewRequestWithContext(expired, http.MethodPost, server.URL+"/api/v1/namespaces/data/events", nil)
	if response, err := p.calls.wrap(http.DefaultTransport).RoundTrip(request); err == nil {
		response.Body.Close()
	}

	page := httptest.NewRecorder()
	exported.Handler().ServeHTTP(page, httptest.NewRequestWithContext(ctx, http.MethodGet, "/metrics", nil))
	for _, want := range []string{
		`kaas_kubernetes_requests_total{code="404",resource="pods",verb="get"} 1`,
		`kaas_kubernetes_requests_total{code="404",resource="kafkausers",verb="list"} 1`,
		`kaas_kubernetes_requests_total{code="404",resource="kafkatopics",verb="watch"} 1`,
		`kaas_kubernetes_requests_total{code="404",resource="kafkatopics/status",verb="update"} 1`,
		`kaas_kubernetes_requests_total{code="error",resource="events",verb="create"} 1`,
		`kaas_kubernetes_request_duration_seconds_count{resource="pods",verb="get"} 1`,
	} {
		if !strings.Contains(page.Body.String(), want) {
			t.Errorf("/metrics lacks %s", want)
		}
	}
}
