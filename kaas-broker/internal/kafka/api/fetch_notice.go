package api

// A lost machine closes no sockets, so its consumers would wait for their request timeout. Even
// after a crash, franz-go refreshes its metadata too early, and then not for 5 s. A partition's
// error in a Fetch response makes them refresh it at once, so a surviving broker sends one.
//
// Producers get no notice: an error could duplicate or reorder their records.

import (
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kaas-rs/kaas/kaas-protocol"
)

// failoverNotices tells each consumer's connection once of each failover.
type failoverNotices struct {
	// byConn maps a *protocol.Conn to the []Broker of its last response.
	byConn sync.Map
}

// due reports whether a broker has failed since the last call for this connection.
func (n *failoverNotices) due(conn *protocol.Conn, cluster Cluster) bool {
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

// announceFailover gives one healthy partition a retriable error. The next request reads it again.
func (c *fetchCall) announceFailover() {
	h, last := c.handlers, len(c.rows)-1
	for last >= 0 && c.rows[last].err != nil {
		last--
	}
	if last < 0 || h.Config.Fetch.NoFailoverNotices || !h.failovers.due(c.conn, h.Cluster) {
		return
	}
	if notice := c.failoverNotice(); notice != nil {
		c.rows[last].fail(fmt.Errorf("%w: another broker has failed", notice))
	}
}

// failoverNotice returns an error that the client's library hides from the application, or nil.
func (c *fetchCall) failoverNotice() error {
	switch software, _ := c.conn.ClientSoftware(); software {
	case franzGo:
		if c.request.SessionID != 0 { // other requests may be the application's own
			return kerr.LeaderNotAvailable
		}
	case "apache-kafka-java": // LEADER_NOT_AVAILABLE would make poll throw
		return kerr.ReplicaNotAvailable
	default:
		if dropsAbsentBrokers(c.conn) {
			return kerr.ReplicaNotAvailable
		}
	}
	return nil
}

// dropsAbsentBrokers reports whether the client is librdkafka 2.11.1 or later. Older ones keep
// waiting for a broker that Metadata omits, or report that all brokers are down.
func dropsAbsentBrokers(conn *protocol.Conn) bool {
	software, version := conn.ClientSoftware()
	if !slices.Contains([]string{"librdkafka", "confluent-kafka-python", "confluent-kafka-go", "confluent-kafka-dotnet"}, software) {
		return false
	}
	if _, library, found := strings.Cut(version, "-rdkafka-"); found {
		version = library
	}
	var major, minor, patch int
	_, err := fmt.Sscanf(version, "%d.%d.%d", &major, &minor, &patch)
	return err == nil && slices.Compare([]int{major, minor, patch}, []int{2, 11, 1}) >= 0
}
