package k8s

import (
	"context"
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/metric"
	"go.opentelemetry.io/otel/metric/noop"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kaas-rs/kaas/kaas-k8s/api/v1alpha1"
)

// requestLog is a MeterProvider that lists the attributes of each increment of a counter.
type requestLog struct {
	noop.MeterProvider

	counter loggingCounter
}

func (l *requestLog) Meter(string, ...metric.MeterOption) metric.Meter {
	return loggingMeter{counter: &l.counter}
}

type loggingMeter struct {
	noop.Meter

	counter *loggingCounter
}

func (m loggingMeter) Int64Counter(string, ...metric.Int64CounterOption) (metric.Int64Counter, error) {
	return m.counter, nil
}

type loggingCounter struct {
	noop.Int64Counter

	increments []string
}

func (c *loggingCounter) Add(_ context.Context, _ int64, options ...metric.AddOption) {
	attributes := metric.NewAddConfig(options).Attributes()
	c.increments = append(c.increments, attributes.Encoded(attribute.DefaultEncoder()))
}

func TestCallsAreMeasured(t *testing.T) {
	server := httptest.NewServer(http.NotFoundHandler())
	defer server.Close()
	p := &Pod{}
	api, err := newClient(&rest.Config{Host: server.URL, WrapTransport: p.calls.wrap})
	if err != nil {
		t.Fatal(err)
	}
	var log requestLog
	if err := p.Measure(&log); err != nil {
		t.Fatal(err)
	}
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

	want := []string{
		"code=404,resource=pods,verb=get",
		"code=404,resource=kafkausers,verb=list",
		"code=404,resource=kafkatopics,verb=watch",
		"code=404,resource=kafkatopics/status,verb=update",
		"code=error,resource=events,verb=create",
	}
	if got := log.counter.increments; !slices.Equal(got, want) {
		t.Errorf("counted %q, want %q", got, want)
	}
}
