package lastrelease

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/peercall"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/peerlink"
)

func TestOnlyTheRoutesOfTheLastReleaseWorkWithoutConnect(t *testing.T) {
	echo := func(_ context.Context, r CheckRequest) (int64, error) { return r.ProducerID, nil }
	for _, c := range []struct{ method, path, body, want string }{
		{http.MethodGet, "/kaas.status.v1/settings", "", "200 0"},
		{http.MethodPost, string(Check), `{"keys":[],"query":7}`, "200 7"},
		{http.MethodGet, "/kaas.status.v1/protections", "", "405 "},
		{http.MethodPost, "/kaas.peer.v1/commit-guard/verdict", "{}", "415 "},
	} {
		route := peercall.Method[CheckRequest, int64](c.path).Serve(echo)
		w := httptest.NewRecorder()
		Accept(route.Handler).ServeHTTP(w, httptest.NewRequest(c.method, c.path, strings.NewReader(c.body)))
		if got := fmt.Sprintf("%d %s", w.Code, w.Body); got != c.want {
			t.Errorf("%s %s: got %q, want %q", c.method, c.path, got, c.want)
		}
	}
}

func TestProbeTellsTheLastReleaseThatLinksAreCompared(t *testing.T) {
	w := httptest.NewRecorder()
	Accept(peerlink.New(peerlink.Options{})).ServeHTTP(w, httptest.NewRequest(http.MethodHead, peerlink.Path, nil))
	if w.Header().Get("Kaas-Compares") == "" {
		t.Errorf("the headers are %v", w.Header())
	}
}
