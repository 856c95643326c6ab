package cluster

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kaas-rs/kaas/kaas-protocol"
)

// A request is evidence that clients reach this broker for twice the interval that preceded it,
// within these bounds. Busy clients are then missed soon, and slow ones do not count as gone.
const (
	minEvidence = 3 * time.Second
	maxEvidence = 20 * time.Second
	// requestResolution keeps most requests from taking a lock.
	requestResolution = 100 * time.Millisecond
)

// clientActivity knows when clients last reached this broker. The zero value is ready to use.
type clientActivity struct {
	last atomic.Pointer[time.Time] // nil before the first request

	mu    sync.Mutex
	until time.Time // when the evidence expires
}

// observe records each request. The broker's own requests have no remote address, and do not count.
func (c *clientActivity) observe(start protocol.StartFunc) protocol.StartFunc {
	return func(ctx context.Context, request *protocol.Request) protocol.FinishFunc {
		if request.Conn.Remote() != nil {
			c.record(request.Received)
		}
		return start(ctx, request)
	}
}

func (c *clientActivity) record(at time.Time) {
	interval := at.Sub(c.lastRequest())
	if interval < requestResolution {
		return
	}
	c.last.Store(new(at))
	valid := minEvidence
	if interval < maxEvidence {
		valid = min(max(2*interval, minEvidence), maxEvidence)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if until := at.Add(valid); until.After(c.until) {
		c.until = until
	}
}

func (c *clientActivity) lastRequest() time.Time {
	if last := c.last.Load(); last != nil {
		return *last
	}
	return time.Time{}
}

func (c *clientActivity) recent() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return time.Now().Before(c.until)
}

// reached is what the heartbeats tell the controller: whether this broker is of use to clients.
func (m *membership) reached() bool { return m.clients.recent() }
