package session

import (
	"sync/atomic"
	"time"

	controllerv1 "github.com/kaas-rs/kaas/kaas-controller/internal/proto/kaas/controller/v1"
)

// echo is the controller's copy of a broker's clock. Each request sets it, and each response
// carries it back. It is behind the broker's own clock by the time of both ways, so a round trip
// needs no further message and no common clock. RTCP measures it alike (RFC 3550, section 6.4.1).
type echo struct {
	zero atomic.Pointer[time.Time] // when the broker's clock was 0; nil until it sends one
}

// set takes the clock of a request that has just arrived.
func (e *echo) set(request *controllerv1.SessionRequest) {
	if request.Clock != nil {
		e.zero.Store(new(time.Now().Add(-time.Duration(request.GetClock()))))
	}
}

// now returns the clock for a response, or nil if it was never set.
func (e *echo) now() *int64 {
	zero := e.zero.Load()
	if zero == nil {
		return nil
	}
	return new(int64(time.Since(*zero)))
}

// clock returns the clock for a request.
func (c *Client) clock() *int64 { return new(int64(time.Since(c.created))) }

// RoundTrip returns how long the last messages took to the controller and back. It is 0 for a
// controller in this process. measured is false without a session.
func (c *Client) RoundTrip() (took time.Duration, measured bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if _, inside := c.calls.(here); inside {
		return 0, true
	}
	if c.roundTrip == nil {
		return 0, false
	}
	return *c.roundTrip, true
}
