package peercall_test

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/peercall"
)

const double peercall.Method[int, int] = "/kaas.test.v1/double"

func call(t *testing.T, handler http.Handler) (int, error) {
	t.Helper()
	server := httptest.NewTLSServer(handler)
	defer server.Close()
	return double.Call(t.Context(), server.Client(), server.Listener.Addr().String(), 21)
}

func TestCallReturnsTheResponse(t *testing.T) {
	route := double.Serve(func(_ context.Context, n int) (int, error) { return 2 * n, nil })
	if got, err := call(t, route.Handler); got != 42 || err != nil {
		t.Errorf("got %d, %v", got, err)
	}
}

func TestClosedPortCannotBeReached(t *testing.T) {
	server := httptest.NewTLSServer(http.NotFoundHandler())
	server.Close()
	if _, err := double.Call(t.Context(), server.Client(), server.Listener.Addr().String(), 21); !errors.Is(err, peercall.ErrUnreachable) {
		t.Errorf("got %v", err)
	}
}

func TestFailuresAreExplained(t *testing.T) {
	failing := func(err error) http.Handler {
		return double.Serve(func(context.Context, int) (int, error) { return 1, err }).Handler
	}
	for want, handler := range map[string]http.Handler{
		"is starting or stopping":    failing(errors.New("no data plane")),
		"did not answer in time":     failing(context.DeadlineExceeded),
		"does not serve this method": http.NotFoundHandler(),
		"cannot be reached at":       http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }),
		"refused the call":           http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusForbidden) }),
		"sent a malformed response": http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", "application/json")
			_, _ = io.WriteString(w, "{")
		}),
	} {
		if got, err := call(t, handler); got != 0 || err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("got %d, %v; want %q", got, err, want)
		}
	}
}
