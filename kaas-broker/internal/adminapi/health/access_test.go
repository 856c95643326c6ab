package health

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"
)

// telling names a topic in each answer.
type telling struct{}

func (telling) Report() Report { return Report{Status: StatusFailed, DeadMount: "payments"} }

func (telling) Ready() error { return errors.New("payments") }

func (telling) ServeHTTP(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, "payments") }

func TestWhatOtherMachinesLearn(t *testing.T) {
	const pod, everything = "192.0.2.1:8080", "/ /status/overview /metrics /healthz /readyz"
	for name, c := range map[string]struct {
		details, metrics  bool
		from, to, telling string
	}{
		"no restriction":     {false, false, "192.0.2.2:1", pod, everything},
		"another pod":        {true, true, "192.0.2.2:1", pod, ""},
		"Prometheus":         {true, false, "192.0.2.2:1", pod, "/metrics"},
		"a sidecar":          {true, true, "127.0.0.6:1", pod, ""},
		"port-forward":       {true, true, "127.0.0.1:1", "127.0.0.1:8080", everything},
		"port-forward, IPv6": {true, true, "[::1]:1", "[::1]:8080", everything},
	} {
		t.Run(name, func(t *testing.T) {
			o := Options{Source: telling{}, Metrics: telling{}, StatusPage: telling{}, LocalDetails: c.details, LocalMetrics: c.metrics}
			ctx := context.WithValue(t.Context(), http.LocalAddrContextKey, net.TCPAddrFromAddrPort(netip.MustParseAddrPort(c.to)))
			var told []string
			for path := range strings.FieldsSeq(everything) {
				request := httptest.NewRequestWithContext(ctx, http.MethodGet, path, nil)
				request.RemoteAddr = c.from
				answer := httptest.NewRecorder()
				restrict(o, handler(o)).ServeHTTP(answer, request)
				if strings.Contains(answer.Body.String(), "payments") {
					told = append(told, path)
				}
				if strings.HasSuffix(path, "z") && answer.Code != http.StatusServiceUnavailable {
					t.Errorf("the probe %s gets %d", path, answer.Code)
				}
			}
			if got := strings.Join(told, " "); got != c.telling {
				t.Errorf("%q name the topic, want %q", got, c.telling)
			}
		})
	}
}
