package peerlink

import (
	"context"
	"slices"
	"sync"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/evidence"
)

// fenceRounds is how many probes of a failed broker can precede its fence.
const fenceRounds = 5

// Silent probes these brokers now, and returns those that have just stopped answering. The
// controller is about to fence them. A link with an older fault says nothing about its broker.
func (l *Links) Silent(ctx context.Context, nodes []int32) (silent []int32) {
	var asked []Peer
	l.mu.Lock()
	for _, k := range l.links {
		if slices.Contains(nodes, k.Node) && k.failures <= fenceRounds && k.meter.Read().Recurring < evidence.Tolerated {
			asked = append(asked, k.Peer)
		}
	}
	l.mu.Unlock()
	answered := make([]bool, len(asked))
	var pings sync.WaitGroup
	for i, p := range asked {
		pings.Go(func() { _, answered[i] = l.ping(ctx, p.Address) })
	}
	pings.Wait()
	for i, p := range asked {
		if !answered[i] {
			silent = append(silent, p.Node)
		}
	}
	return silent
}
