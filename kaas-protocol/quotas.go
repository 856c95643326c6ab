package protocol

import (
	"context"
	"encoding/binary"
	"errors"
	"net/netip"
	"time"

	"github.com/kaas-rs/kaas/kaas-codec"
)

// Quotas throttles clients before a handler runs; handlers use Reply.Throttle. Its methods are
// called for each connection or request, and must not block.
type Quotas interface {
	// Connect counts a new connection from an address, and reports whether to accept it (KIP-612).
	Connect(address netip.Addr) bool
	// Hold returns how long to delay reading a connection's first request with this key, so that a
	// throttled client gains nothing by reconnecting.
	Hold(c *Conn, key int16) time.Duration
	// Refused counts an unreadable request of this size, which closes the connection of an
	// authenticated client. The header may be incomplete.
	Refused(c *Conn, header codec.RequestHeader, size int)
}

// keySize is the length of the API key, with which a request begins.
const keySize = 2

// holdBack leaves a request in the socket, where it takes no memory, until the connection is no
// longer muted; the first one of each key for as long as the quotas say. It returns the request's
// key, or -1 if it has none.
func (c *connection) holdBack(ctx context.Context, in *receiver, size int) (key int16, err error) {
	// The reader may have been waiting for this request when the mute began.
	if err := c.wait(ctx, c.pipeline.unmuted, true); err != nil {
		return -1, err
	}
	if size < keySize {
		return -1, nil
	}
	in.budget = c.server.records
	if err := in.expectBody(keySize); err != nil {
		return -1, err
	}
	head, err := in.buffered.Peek(keySize)
	if err != nil {
		return -1, readFailure(err)
	}
	key = int16(binary.BigEndian.Uint16(head))
	quotas := c.server.config.Quotas
	if quotas == nil || !c.first(key) || !c.public.authenticated(time.Now()) {
		return key, nil
	}
	hold := quotas.Hold(c.public, key)
	if hold <= 0 {
		return key, nil
	}
	c.pipeline.mute(hold)
	return key, c.wait(ctx, c.pipeline.unmuted, true)
}

// first notes a request and reports whether the connection has had none of its key.
func (c *connection) first(key int16) bool {
	if key < 0 || int(key) >= 64*len(c.begun) {
		return false // no such API
	}
	word, bit := &c.begun[key/64], uint64(1)<<(key%64)
	was := *word&bit != 0
	*word |= bit
	return !was
}

// countRefusal counts a request that the gate refused.
func (c *connection) countRefusal(ctx context.Context, err error, size int) {
	refusal := (*refusedError)(nil)
	if !errors.As(err, &refusal) {
		return
	}
	if refusal.row != nil {
		refusal.row.meter.failed(ctx, "refused")
	}
	if quotas := c.server.config.Quotas; quotas != nil && c.public.authenticated(time.Now()) {
		quotas.Refused(c.public, refusal.header, size)
	}
}
