package problems

import (
	"context"
	"net/http"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/peerjson"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

// Path is where a Board is served on the peer port.
const Path = "/kaas.status.v1/problems"

// ServeHTTP lists the problems for another broker, which the caller must authenticate.
func (b *Board) ServeHTTP(w http.ResponseWriter, _ *http.Request) {
	b.mu.Lock()
	open := b.find != nil
	b.mu.Unlock()
	if !open {
		http.Error(w, "this broker is starting", http.StatusServiceUnavailable)
		return
	}
	peerjson.Write(w, b.List())
}

// Gather merges this broker's problems with those of the other brokers that are not fenced. complete
// is false if one of them did not answer. client is not used in a cluster of one.
func (b *Board) Gather(ctx context.Context, client *http.Client, brokers []assignment.Broker) (all []declare.Problem, complete bool) {
	complete = true
	lists := [][]declare.Problem{b.List()}
	for _, a := range peerjson.GetAll[[]declare.Problem](ctx, client, b.node, brokers, Path) {
		lists = append(lists, a.Value)
		if a.Err != nil {
			complete = false
		}
	}
	return OfCluster(lists...), complete
}
