package k8s

import (
	"errors"
	"net/http"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/metric"
)

// apiCalls measures the calls to the API server. The client is made before the meter provider, so
// the instruments come later.
type apiCalls struct{ meters atomic.Pointer[apiMeters] }

type apiMeters struct {
	requests metric.Int64Counter
	duration metric.Float64Histogram
}

// Measure starts the metrics of the calls to the API server.
func (p *Pod) Measure(provider metric.MeterProvider) error {
	meter := provider.Meter("github.com/kaas-rs/kaas/kaas-k8s")
	requests, noRequests := meter.Int64Counter("kaas.kubernetes.requests", metric.WithUnit("{request}"),
		metric.WithDescription("Calls to the Kubernetes API server, by verb, resource and HTTP status."))
	duration, noDuration := meter.Float64Histogram("kaas.kubernetes.request.duration", metric.WithUnit("s"),
		metric.WithDescription("Time until the API server's response begins, by verb and resource."))
	if err := errors.Join(noRequests, noDuration); err != nil {
		return err
	}
	p.calls.meters.Store(&apiMeters{requests, duration})
	return nil
}

func (c *apiCalls) wrap(next http.RoundTripper) http.RoundTripper { return measuredTransport{next, c} }

type measuredTransport struct {
	next  http.RoundTripper
	calls *apiCalls
}

// WrappedRoundTripper lets client-go reach the transport, to close its connections.
func (t measuredTransport) WrappedRoundTripper() http.RoundTripper { return t.next }

func (t measuredTransport) RoundTrip(request *http.Request) (*http.Response, error) {
	began := time.Now()
	response, err := t.next.RoundTrip(request)
	if m := t.calls.meters.Load(); m != nil {
		code := "error"
		if err == nil {
			code = strconv.Itoa(response.StatusCode)
		}
		verb, resource := describeCall(request)
		call := metric.WithAttributes(attribute.String("verb", verb), attribute.String("resource", resource))
		m.requests.Add(request.Context(), 1, call, metric.WithAttributes(attribute.String("code", code)))
		m.duration.Record(request.Context(), time.Since(began).Seconds(), call)
	}
	return response, err
}

// describeCall names a call as RBAC rules do, and never by an object's name.
func describeCall(request *http.Request) (verb, resource string) {
	// /api/VERSION or /apis/GROUP/VERSION, then [namespaces/NAMESPACE/]RESOURCE[/NAME[/SUBRESOURCE]]
	parts, prefix := strings.Split(strings.Trim(request.URL.Path, "/"), "/"), 3
	if parts[0] == "api" {
		prefix = 2
	}
	if parts = parts[min(prefix, len(parts)):]; len(parts) > 2 && parts[0] == "namespaces" {
		parts = parts[2:]
	}
	if len(parts) > 0 {
		resource = parts[0]
	}
	if len(parts) > 2 {
		resource += "/" + parts[2]
	}
	switch method := request.Method; {
	case request.URL.Query().Get("watch") == "true":
		return "watch", resource
	case method == http.MethodGet && len(parts) == 1:
		return "list", resource
	case method == http.MethodPost:
		return "create", resource
	case method == http.MethodPut:
		return "update", resource
	default:
		return strings.ToLower(method), resource
	}
}
