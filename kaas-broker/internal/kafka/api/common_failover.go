package api

// franz-go asks for metadata as soon as a fetch connection breaks, which is before any broker knows
// the new leaders, and then not again for 5 s (MetadataMinAge). Only a partition's error in a Fetch
// response cuts that wait short, and the dead broker sends none. So a surviving broker does.
// Nothing cuts it short for a producer, so Metadata waits for takeovers that are about to end.

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/worktime"
	"github.com/kaas-rs/kaas/kaas-protocol"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

// franzGo is the software name that the library sends by default (KIP-511).
const franzGo = "kgo"

// failoverNotices tells each franz-go consumer once of each failover.
type failoverNotices struct {
	// byConn maps a *protocol.Conn to the []Broker of its last response.
	byConn sync.Map
}

// due reports whether a broker has failed since the last call for this connection.
func (n *failoverNotices) due(conn *protocol.Conn, cluster Cluster) bool {
	if software, _ := conn.ClientSoftware(); software != franzGo {
		return false
	}
	now := cluster.Brokers()
	stored, known := n.byConn.Load(conn)
	before, _ := stored.([]Broker)
	if len(now) < 2 || known && &before[0] == &now[0] {
		return false
	}
	if n.byConn.Store(conn, now); !known {
		conn.OnClose(func() { n.byConn.Delete(conn) })
	}
	return slices.ContainsFunc(now, func(b Broker) bool {
		return b.Fenced && slices.ContainsFunc(before, func(was Broker) bool { return was.NodeID == b.NodeID && !was.Fenced && !was.Draining })
	})
}

// announceFailover gives one partition a retriable error, which the library hides from the
// application. The next request reads that partition again. A request without a session may be a
// program's own, which would see the error.
func (c *fetchCall) announceFailover() {
	if c.request.SessionID != 0 && len(c.rows) > 0 && c.handlers.failovers.due(c.conn, c.handlers.Cluster) {
		c.rows[len(c.rows)-1].fail(fmt.Errorf("%w: another broker has failed", kerr.LeaderNotAvailable))
	}
}

const (
	maxMetadataHold     = time.Second
	metadataHoldRecheck = 10 * time.Millisecond
)

// awaitBusyLeaders holds a Metadata request of franz-go while a busy partition of its topics fails
// over. The library asks on a connection that carries no records.
func (h *Handlers) awaitBusyLeaders(ctx context.Context, conn *protocol.Conn, topics []kmsg.MetadataRequestTopic) {
	if software, _ := conn.ClientSoftware(); software != franzGo || !slices.ContainsFunc(h.Cluster.Brokers(), func(b Broker) bool { return b.Fenced }) {
		return
	}
	defer worktime.Pause(ctx)()
	ctx, cancel := context.WithTimeout(ctx, maxMetadataHold)
	defer cancel()
	snapshot := h.Catalog.Snapshot()
	for i := 0; i < len(topics) && ctx.Err() == nil; i++ {
		topic, known := snapshot.ByID(topics[i].TopicID)
		if !known {
			topic, known = snapshot.ByName(textOf(topics[i].Topic))
		}
		for partition := int32(0); known && partition < topic.Partitions; {
			if led := h.Cluster.Leader(topic, partition); led.Leader != NoBroker || !led.Busy {
				partition++
			} else if retry.Sleep(ctx, metadataHoldRecheck) != nil {
				return
			}
		}
	}
}
