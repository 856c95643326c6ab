package api

// A lost machine closes no sockets, so its consumers would wait for their request timeout. Even
// after a crash, franz-go refreshes its metadata too early, and then not for 5 s. A partition's
// error in a Fetch response makes them refresh it at once, so a surviving broker sends one.
//
// Producers get no notice: an error could duplicate or reorder their records.

import (
	"fmt"
	"sync"

	"github.com/kaas-rs/kaas/kaas-protocol"
)

// failoverNotices tells each consumer's connection once of each failover.
type failoverNotices struct {
	// byConn maps a *protocol.Conn to Failures.Fences at its last response.
	byConn sync.Map
}

// due reports whether a broker has failed since the last call for this connection.
func (n *failoverNotices) due(conn *protocol.Conn, fences int64) bool {
	stored, known := n.byConn.Load(conn)
	if before, _ := stored.(int64); known && before == fences {
		return false
	}
	n.byConn.Store(conn, fences)
	if !known {
		conn.OnClose(func() { n.byConn.Delete(conn) })
	}
	return known
}

// announceFailover gives one healthy partition a retriable error. The next request reads it again.
func (c *fetchCall) announceFailover() {
	h := c.handlers
	last := len(c.rows) - 1
	for last >= 0 && c.rows[last].err != nil {
		last--
	}
	if last < 0 || h.Config.Fetch.NoFailoverNotices || h.Failures == nil {
		return
	}
	// This uses up the connection's notice, so it comes only after a partition has been found for
	// it.
	due := h.failovers.due(c.conn, h.Failures.Fences())
	if !due {
		return
	}
	if p := profileOf(c.conn); p.notice != nil && (c.request.SessionID != 0 || !p.noticeNeedsSession) {
		c.rows[last].fail(fmt.Errorf("%w: another broker has failed", p.notice))
	}
}
