package cluster

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/peercall"
	"github.com/kaas-rs/kaas/kaas-controller/election"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

// hintMethod returns the active controller that a broker knows, or nil.
const hintMethod peercall.Method[peercall.None, *election.Controller] = "/kaas.peer.v1/controller"

const (
	hintInterval = time.Second
	// staleView is after how long without a listing of the cluster directory the peers are asked.
	staleView = 3 * time.Second
)

// controllerHint lets a broker that cannot read the cluster directory find the next active controller.
// Otherwise it would give clients its last metadata for as long as its mount hangs. A wrong hint does
// no harm, because only the active controller accepts a session.
type controllerHint struct {
	membership *membership
	changed    chan<- struct{}
	latest     atomic.Pointer[election.Controller] // nil: the directory decides
}

// current returns the controller of the highest epoch that the directory or a peer has shown.
func (h *controllerHint) current() (election.Controller, bool) {
	c, known := h.membership.election.Controller()
	if hint := h.latest.Load(); hint != nil && (!known || hint.Epoch > c.Epoch) {
		return *hint, true
	}
	return c, known
}

// inUse reports whether only a peer has shown the controller. This broker could take no partition then.
func (h *controllerHint) inUse() bool { return h.latest.Load() != nil }

func (h *controllerHint) answer(context.Context, peercall.None) (controller *election.Controller, _ error) {
	if c, known := h.membership.election.Controller(); known {
		controller = &c
	}
	return controller, nil
}

// follow asks one peer after another while this broker has no session, until ctx ends.
func (h *controllerHint) follow(ctx context.Context) {
	m := h.membership
	for turn := 0; retry.Sleep(ctx, hintInterval) == nil; turn++ {
		if time.Since(m.election.LastRead()) < staleView {
			h.latest.Store(nil)
		} else if peers := m.livePeers(); len(peers) > 0 && !m.session.InSession() {
			h.ask(ctx, peers[turn%len(peers)].Address)
		}
	}
}

func (h *controllerHint) ask(ctx context.Context, address string) {
	ctx, cancel := context.WithTimeout(ctx, hintInterval)
	defer cancel()
	hint, err := hintMethod.Call(ctx, h.membership.PeerClient(), address, peercall.None{})
	if c, known := h.current(); err != nil || hint == nil || known && hint.Epoch <= c.Epoch {
		return
	}
	h.latest.Store(hint)
	select {
	case h.changed <- struct{}{}:
	default:
	}
}
