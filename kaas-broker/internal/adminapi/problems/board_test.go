package problems_test

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/problems"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

func TestProblemIsLoggedOnceWhileItLasts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		board := problems.NewBoard(0)
		board.Open(func() []declare.Problem {
			return []declare.Problem{{Kind: declare.PartitionDamaged, Message: "damaged"}}
		})
		ctx, cancel := context.WithCancel(t.Context())
		go func() {
			defer cancel()
			for _, added := range [][]declare.Problem{{{Message: "missing"}}, nil, {{Message: "missing"}}} {
				board.Set("platform", added)
				time.Sleep(time.Minute)
			}
		}()
		var log strings.Builder
		board.Log(ctx, zerolog.New(&log))
		if strings.Count(log.String(), "damaged") != 1 || strings.Count(log.String(), "missing") != 2 {
			t.Errorf("log:\n%s", &log)
		}
	})
}

func TestGatherIsCompleteOnlyIfAllBrokersAnswer(t *testing.T) {
	for name, c := range map[string]struct {
		peer     http.Handler
		state    assignment.BrokerState
		complete bool
	}{
		"no problems": {http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", "application/json")
			fmt.Fprint(w, "[]")
		}), assignment.Alive, true},
		"starting":     {problems.NewBoard(1).Route().Handler, assignment.Alive, false},
		"fenced":       {problems.NewBoard(1).Route().Handler, assignment.Fenced, true},
		"empty answer": {http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}), assignment.Alive, false},
	} {
		t.Run(name, func(t *testing.T) {
			server := httptest.NewTLSServer(c.peer)
			defer server.Close()
			brokers := []assignment.Broker{{ID: 0}, {ID: 1, State: c.state, Peer: server.Listener.Addr().String()}}
			if all, complete := problems.NewBoard(0).Gather(t.Context(), server.Client(), brokers); len(all) > 0 || complete != c.complete {
				t.Errorf("got %v, complete %t", all, complete)
			}
		})
	}
}
