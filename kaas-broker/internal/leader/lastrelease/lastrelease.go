// Package lastrelease lets brokers of v0.0.10 work beside this release, in a rolling upgrade or a
// rollback. The next release deletes it with its callers.
//
// v0.0.10 has plain JSON routes where this release has Connect methods. Their paths and bodies are
// the same, so it answers Connect calls as they are. Only its own requests need [Accept].
package lastrelease

import (
	"context"
	"io"
	"net/http"
	"slices"
	"strings"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/peercall"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/peerlink"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/placement"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// routes are those that v0.0.10 calls without Connect.
var routes = []string{
	"/kaas.peer.v1/commit-guard/check",
	"/kaas.peer.v1/commit-guard/fence",
	"/kaas.peer.v1/controller",
	"/kaas.peer.v1/slot-outage",
	"/kaas.positions.v1/slot",
	"/kaas.snapshot.v1/step",
	"/kaas.status.v1/counters",
	"/kaas.status.v1/part",
	"/kaas.status.v1/problems",
	"/kaas.status.v1/samples",
	"/kaas.status.v1/settings",
}

// Accept turns the requests of v0.0.10 into Connect calls. They have no content type, and those
// without arguments are GET requests.
func Accept(peerPort http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == peerlink.Path {
			// Without this header, v0.0.10 makes itself a standby for its pauses and bad links.
			w.Header().Set("Kaas-Compares", "1")
		}
		if r.Header.Get("Content-Type") == "" && slices.Contains(routes, r.URL.Path) {
			r = asConnectCall(r)
		}
		peerPort.ServeHTTP(w, r)
	})
}

func asConnectCall(r *http.Request) *http.Request {
	call := r.Clone(r.Context())
	call.Header.Set("Content-Type", "application/json")
	if r.Method == http.MethodGet {
		call.Method = http.MethodPost
		call.Body = io.NopCloser(strings.NewReader("{}"))
	}
	return call
}

// CheckRequest names the partitions of a producer's transaction.
type CheckRequest struct {
	Keys       []assignment.Key `json:"keys"`
	ProducerID int64            `json:"query"`
}

// Check is the commit guard's question in v0.0.10: whether the transaction has known damage.
const Check peercall.Method[CheckRequest, bool] = "/kaas.peer.v1/commit-guard/check"

// Peers are the brokers of a cluster.
type Peers interface {
	Assignment() *assignment.Assignment
	PeerClient() *http.Client
}

// AskLeader calls Check. v0.0.10 denies damage also in partitions that it does not lead, so a denial
// is known to be true only if the assignment shows it as their leader before and after its answer.
func AskLeader(ctx context.Context, peers Peers, address string, r CheckRequest) (damaged, known bool) {
	led := leadsAll(peers.Assignment(), address, r.Keys)
	damaged, err := Check.Call(ctx, peers.PeerClient(), address, r)
	if err != nil {
		return false, false
	}
	return damaged, damaged || (led && leadsAll(peers.Assignment(), address, r.Keys))
}

func leadsAll(a *assignment.Assignment, address string, keys []assignment.Key) bool {
	return !slices.ContainsFunc(keys, func(k assignment.Key) bool {
		row, _ := placement.Row(a, k)
		leader, _, found := placement.Leader(a, k)
		return !found || leader.Peer != address || leader.ID != row.Assigned
	})
}
