package health

import (
	"fmt"
	"net"
	"net/http"
	"net/netip"
)

// restrict lists what other machines may get, so that a new route is closed to them.
func restrict(o Options, routes http.Handler) http.Handler {
	if !o.LocalDetails {
		return routes
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch path := r.URL.Path; {
		case overLoopback(r), path == "/metrics" && !o.LocalMetrics:
			routes.ServeHTTP(w, r)
		case path == "/healthz", path == "/readyz":
			routes.ServeHTTP(withoutBody{w}, r)
		default:
			http.Error(w, "kaas.health.remote.access serves this path only over loopback. On Kubernetes, use kubectl port-forward, "+
				"and name the namespace of Prometheus in networkPolicy.trustedNamespaces.", http.StatusForbidden)
		}
	})
}

// overLoopback checks both ends, because the sidecar of a service mesh forwards the requests of other
// pods from a loopback address to the pod's own.
func overLoopback(r *http.Request) bool {
	local, _ := r.Context().Value(http.LocalAddrContextKey).(net.Addr)
	return isLoopback(r.RemoteAddr) && isLoopback(fmt.Sprint(local))
}

func isLoopback(address string) bool {
	parsed, err := netip.ParseAddrPort(address)
	return err == nil && parsed.Addr().IsLoopback()
}

// withoutBody sends only the status code. The reasons of a probe name topics and paths.
type withoutBody struct{ http.ResponseWriter }

func (withoutBody) Write(p []byte) (int, error) { return len(p), nil }
