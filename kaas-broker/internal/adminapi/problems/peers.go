package problems

import (
	"context"
	"net/http"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/peercall"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

const method peercall.Method[peercall.None, []declare.Problem] = "/kaas.status.v1/problems"

// Route lists the problems for other brokers.
func (b *Board) Route() peercall.Route {
	return method.Serve(func(context.Context, peercall.None) ([]declare.Problem, error) {
		b.mu.Lock()
		open := b.find != nil
		b.mu.Unlock()
		if !open {
			return nil, peercall.ErrStarting
		}
		return b.List(), nil
	})
}

// Gather merges this broker's problems with those of the other brokers that are not fenced. complete
// is false if one of them did not answer. client is not used in a cluster of one.
func (b *Board) Gather(ctx context.Context, client *http.Client, brokers []assignment.Broker) (all []declare.Problem, complete bool) {
	complete = true
	lists := [][]declare.Problem{b.List()}
	for _, a := range method.CallAll(ctx, client, b.node, brokers, peercall.None{}) {
		lists = append(lists, a.Value)
		if a.Err != nil {
			complete = false
		}
	}
	return OfCluster(lists...), complete
}
