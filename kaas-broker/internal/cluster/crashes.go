package cluster

import (
	"context"
	"errors"
	"sync"
	"syscall"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// watchCrashes probes the port of each broker that is fenced without a drain, until ctx ends.
func (m *membership) watchCrashes(ctx context.Context) {
	var probes sync.WaitGroup
	defer probes.Wait()
	before := m.placement.Current()
	_ = m.placement.Await(ctx, func(a *assignment.Assignment) bool {
		for _, was := range before.Brokers {
			if b, _ := a.Broker(was.ID); was.State == assignment.Alive && b.State == assignment.Fenced {
				probes.Go(func() { m.probeCrash(ctx, was) })
			}
		}
		before = a
		return false
	})
}

func (m *membership) probeCrash(ctx context.Context, b assignment.Broker) {
	if conn, err := m.peers.links.Dial(ctx, "tcp", b.Peer); err == nil {
		_ = conn.Close()
	} else if errors.Is(err, syscall.ECONNREFUSED) {
		m.crashes.Store(b.ID, time.Now())
	}
}

// CrashedAt implements State.
func (m *membership) CrashedAt(node int32) time.Time {
	stored, _ := m.crashes.Load(node)
	at, _ := stored.(time.Time)
	return at
}
