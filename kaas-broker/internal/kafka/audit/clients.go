package audit

import (
	"fmt"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// ClosedConnections records that an administrator has closed a broker's connections.
func (l *Log) ClosedConnections(conn *protocol.Conn, broker int32, filter adminapi.ClientFilter, count int) {
	changes{l, conn, "CloseConnections"}.add(fmt.Sprint("BROKER:", broker), fmt.Sprintf("connections=%d; %v", count, filter))
}
