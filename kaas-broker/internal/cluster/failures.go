package cluster

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/wakeup"
	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/api"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/placement"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

const (
	// refusalTimeout is short, because the failover notices for a lost machine wait for it.
	refusalTimeout = 200 * time.Millisecond
	// silenceMemory ends a silence whose end no ping has seen. peerlink.Links.Silent stops naming a
	// broker well before.
	silenceMemory = 15 * time.Second
)

// failures implements api.Failures.
type failures struct {
	peers   *peerClient
	changes *wakeup.Signal
	fences  atomic.Int64

	mu sync.Mutex
	of map[int32]api.Failure
}

func newFailures(peers *peerClient, changes *wakeup.Signal) *failures {
	return &failures{peers: peers, changes: changes, of: map[int32]api.Failure{}}
}

// Failures implements State.
func (m *membership) Failures() api.Failures { return m.failures }

func (f *failures) Fences() int64 { return f.fences.Load() }

func (f *failures) Of(node int32) api.Failure {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.of[node]
}

// Ping never reuses an earlier success, because clients ask within milliseconds of a crash.
func (f *failures) Ping(ctx context.Context, nodes []int32) {
	began := time.Now()
	silent := f.peers.links.Silent(ctx, nodes)
	if ctx.Err() != nil {
		return
	}
	for _, node := range nodes {
		f.update(node, func(r *api.Failure) {
			if !slices.Contains(silent, node) {
				if r.Silent.Before(began) {
					r.Silent = time.Time{}
				}
			} else if time.Since(r.Silent) > silenceMemory {
				r.Silent = began
			}
		})
	}
}

func (f *failures) update(node int32, edit func(*api.Failure)) {
	f.mu.Lock()
	defer f.mu.Unlock()
	record := f.of[node]
	wasSilent := !record.Silent.IsZero()
	edit(&record)
	f.of[node] = record
	if wasSilent && record.Silent.IsZero() {
		f.changes.Notify()
	}
}

// watch records each broker that is fenced without a drain, until ctx ends.
func (f *failures) watch(ctx context.Context, p *placement.Placement) {
	var probes sync.WaitGroup
	defer probes.Wait()
	before := p.Current()
	_ = p.Await(ctx, func(a *assignment.Assignment) bool {
		for _, was := range before.Brokers {
			switch b, _ := a.Broker(was.ID); {
			case was.State == assignment.Alive && b.State == assignment.Fenced:
				probes.Go(func() { f.noteFence(ctx, was) })
			case b.Incarnation != was.Incarnation, was.State == assignment.Fenced && b.State != was.State:
				f.update(was.ID, func(r *api.Failure) { *r = api.Failure{} })
			}
		}
		before = a
		return false
	})
}

func (f *failures) noteFence(ctx context.Context, b assignment.Broker) {
	ctx, cancel := context.WithTimeout(ctx, refusalTimeout)
	defer cancel()
	closed := f.peers.refuses(ctx, b.Peer)
	f.update(b.ID, func(r *api.Failure) { r.Fenced, r.Closed = time.Now(), closed })
	f.fences.Add(1)
}
