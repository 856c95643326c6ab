package api

// franz-go asks for metadata as soon as a fetch connection breaks, which is before any broker knows
// the new leaders, and then not again for 5 s (MetadataMinAge). Only a partition's error in a Fetch
// response cuts that wait short, and the dead broker sends none. So a surviving broker does.
// Nothing cuts it short for a producer, so Metadata waits for a failover that is about to end.

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/worktime"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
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

const metadataHoldRecheck = 10 * time.Millisecond

// awaitLeaders holds a Metadata request of franz-go while a leader of its topics is about to be
// fenced, or a busy partition of them fails over. The library asks on a connection that carries no
// records.
func (h *Handlers) awaitLeaders(ctx context.Context, conn *protocol.Conn, wanted []kmsg.MetadataRequestTopic) {
	if software, _ := conn.ClientSoftware(); software != franzGo || len(wanted) == 0 || len(h.Cluster.Brokers()) < 2 {
		return
	}
	defer worktime.Pause(ctx)()
	ctx, cancel := context.WithTimeout(ctx, maxHold)
	defer cancel()
	topics := h.knownTopics(wanted)
	silent := h.silentLeaders(ctx, topics)
	for _, topic := range topics {
		for partition := int32(0); partition < topic.Partitions; {
			led := h.Cluster.Leader(topic, partition)
			if failsOver := led.Leader == NoBroker && led.Busy; !failsOver && !slices.Contains(silent, led.Leader) {
				partition++
			} else if retry.Sleep(ctx, metadataHoldRecheck) != nil {
				return
			}
		}
	}
}

// knownTopics returns each topic once, however often a request names it.
func (h *Handlers) knownTopics(wanted []kmsg.MetadataRequestTopic) (topics []*catalog.Topic) {
	snapshot, seen := h.Catalog.Snapshot(), map[*catalog.Topic]bool{}
	for i := range wanted {
		topic, known := snapshot.ByID(wanted[i].TopicID)
		if !known {
			topic, known = snapshot.ByName(textOf(wanted[i].Topic))
		}
		if known && !seen[topic] {
			seen[topic], topics = true, append(topics, topic)
		}
	}
	return topics
}

func (h *Handlers) silentLeaders(ctx context.Context, topics []*catalog.Topic) []int32 {
	if h.Silent == nil {
		return nil
	}
	var leaders []int32
	for _, topic := range topics {
		for partition := range topic.Partitions {
			if leader := h.Cluster.Leader(topic, partition).Leader; !slices.Contains(leaders, leader) {
				leaders = append(leaders, leader)
			}
		}
	}
	return h.Silent(ctx, leaders)
}
