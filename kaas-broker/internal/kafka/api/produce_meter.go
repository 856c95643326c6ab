package api

import (
	"sync"

	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/producerstats"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// meters has a meter for each connection that has produced. Only the connection's writer uses it.
type meters struct {
	byConn sync.Map // of *protocol.Conn to *producerstats.Meter
}

func (m *meters) of(conn *protocol.Conn) *producerstats.Meter {
	if known, found := m.byConn.Load(conn); found {
		return known.(*producerstats.Meter)
	}
	added := &producerstats.Meter{}
	m.byConn.Store(conn, added)
	conn.OnClose(func() { m.byConn.Delete(conn) })
	return added
}
