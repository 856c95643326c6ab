package api

// franz-go asks for metadata as soon as a fetch connection breaks, which is before any broker knows
// the new leaders, and then not again for 5 s (MetadataMinAge). Nothing cuts that short for a
// producer, so Metadata waits for a failover that is about to end.

import (
	"context"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/worktime"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-protocol"
	"github.com/kaas-rs/kaas/kaas-storage/retry"
)

// franzGo is the software name that the library sends by default (KIP-511).
const franzGo = "kgo"

const (
	metadataHoldRecheck = 10 * time.Millisecond
	// librdkafkaRefresh is how often that library asks about partitions without a leader.
	librdkafkaRefresh = time.Second
	crashMemory       = 3 * librdkafkaRefresh
	// idleHold is for partitions without a reported load: their traffic may be newer than the report.
	idleHold = time.Second
)

// awaitLeaders holds a Metadata request while a partition of its topics fails over. franz-go
// asks on a connection that carries no records, so it also waits for a leader that is about to be
// fenced. librdkafka waits only after a crash, and no longer than it would for its next refresh.
func (h *Handlers) awaitLeaders(ctx context.Context, conn *protocol.Conn, wanted []kmsg.MetadataRequestTopic) {
	software, _ := conn.ClientSoftware()
	var limit time.Duration
	if software == franzGo {
		limit = maxHold
	}
	// librdkafka's records wait behind each held request, so all of those end at one deadline.
	for _, b := range h.crashedFor(conn) {
		limit = max(limit, min(librdkafkaRefresh, maxHold-time.Since(h.CrashedAt(b.NodeID))))
	}
	if limit == 0 || len(wanted) == 0 || len(h.Cluster.Brokers()) < 2 {
		return
	}
	defer worktime.Pause(ctx)()
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	topics := h.knownTopics(wanted)
	var silent []int32
	var idleUntil time.Time
	if software == franzGo {
		silent = h.silentLeaders(ctx, topics)
		idleUntil = h.lastFailure(silent).Add(idleHold)
	}
	for _, topic := range topics {
		for partition := int32(0); partition < topic.Partitions; {
			led := h.Cluster.Leader(topic, partition)
			failsOver := led.Leader == NoBroker && (led.Busy || time.Now().Before(idleUntil))
			if !failsOver && !slices.Contains(silent, led.Leader) {
				partition++
			} else if retry.Sleep(ctx, metadataHoldRecheck) != nil {
				return
			}
		}
	}
}

func (h *Handlers) lastFailure(silent []int32) (last time.Time) {
	if len(silent) > 0 {
		return time.Now()
	}
	for _, b := range h.Cluster.Brokers() {
		if b.Fenced && h.CrashedAt != nil && h.CrashedAt(b.NodeID).After(last) {
			last = h.CrashedAt(b.NodeID)
		}
	}
	return last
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

// withCrashed keeps a broker that has just crashed in librdkafka's list. If one response drops a
// broker and names its successors, the library forgets them until its next refresh, a second later.
// A frozen broker is dropped at once, because only that ends the requests that wait for it.
func (h *Handlers) withCrashed(conn *protocol.Conn, listed []kmsg.MetadataResponseBroker) []kmsg.MetadataResponseBroker {
	for _, b := range h.crashedFor(conn) {
		if row, reached := b.endpoint(conn.Listener()); reached && !slices.ContainsFunc(listed, func(l kmsg.MetadataResponseBroker) bool { return l.NodeID == b.NodeID }) {
			listed = append(listed, row)
		}
	}
	return listed
}

// crashedFor returns the brokers that have just crashed, if the client is librdkafka.
func (h *Handlers) crashedFor(conn *protocol.Conn) (crashed []Broker) {
	for _, b := range h.Cluster.Brokers() {
		if b.Fenced && h.CrashedAt != nil && time.Since(h.CrashedAt(b.NodeID)) < crashMemory && dropsAbsentBrokers(conn) {
			crashed = append(crashed, b)
		}
	}
	return crashed
}
