package snapshot

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/peercall"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/snapshotpart"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// reports and failures are the results of one step, by node id.
type (
	reports  map[int32]snapshotpart.Response
	failures map[int32]error
)

func (f failures) first() error { return f[slices.Min(slices.Collect(maps.Keys(f)))] }

// liveBrokers are this broker, which a single broker's assignment does not list, and the others that
// are not fenced.
func (m *Manager) liveBrokers(a *assignment.Assignment) []assignment.Broker {
	live := []assignment.Broker{{ID: m.Config.BrokerID}}
	for _, b := range a.Brokers {
		if b.ID != m.Config.BrokerID && b.State != assignment.Fenced {
			live = append(live, b)
		}
	}
	return live
}

// askAll asks the brokers at the same time.
func (m *Manager) askAll(ctx context.Context, brokers []assignment.Broker, r snapshotpart.Request) (reports, failures) {
	var mu sync.Mutex
	answered, failed := reports{}, failures{}
	var calls sync.WaitGroup
	for _, b := range brokers {
		calls.Go(func() {
			response, err := m.ask(ctx, b, r)
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				failed[b.ID] = err
			} else {
				answered[b.ID] = response
			}
		})
	}
	calls.Wait()
	return answered, failed
}

func (m *Manager) ask(ctx context.Context, b assignment.Broker, r snapshotpart.Request) (response snapshotpart.Response, err error) {
	r.Node = b.ID
	if b.ID != m.Config.BrokerID {
		response, err = snapshotpart.Method.Call(ctx, m.Peers(), b.Peer, r)
	} else if plane, starting := m.DataPlane.Get(); starting != nil {
		err = peercall.ErrStarting
	} else {
		response = plane.Snapshots.Serve(ctx, r)
	}
	switch {
	case err != nil:
		return response, fmt.Errorf("broker %d %w", b.ID, err)
	case response.Error != "":
		return response, fmt.Errorf("broker %d could not %s: %s", b.ID, r.Step, response.Error)
	}
	return response, nil
}
