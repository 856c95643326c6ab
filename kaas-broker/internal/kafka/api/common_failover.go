package api

import (
	"context"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/worktime"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// Failure is what this broker knows of another broker's last failure.
type Failure struct {
	Silent time.Time // its first failed ping; zero once it answers
	Fenced time.Time // zero after a planned shutdown
	Closed bool      // its port refused connections then: it has crashed, and is not frozen
}

// Failures has one record for each broker. Only Ping blocks.
type Failures interface {
	// Ping probes these brokers now, and updates their records.
	Ping(ctx context.Context, nodes []int32)
	// Of returns the zero value for a broker that has not failed.
	Of(node int32) Failure
	// Fences counts how often a Failure.Fenced was set.
	Fences() int64
}

const (
	// maxFenceWait covers the election of a controller, and the heartbeat timeout of a broker.
	maxFenceWait = 4 * time.Second
	// crashMemory is three of librdkafka's refresh intervals for partitions without a leader.
	crashMemory = 3 * time.Second
)

// awaitSuccessors holds a Metadata request until the partitions of a silent leader are reassigned.
// franz-go asks as soon as a connection breaks, which is before the fence, and then not again for
// 5 s (MetadataMinAge). That connection carries no records.
func (h *Handlers) awaitSuccessors(ctx context.Context, r *protocol.Request, wanted []kmsg.MetadataRequestTopic) {
	if h.Failures == nil || len(wanted) == 0 || len(h.Cluster.Brokers()) < 2 {
		return
	}
	topics := h.knownTopics(wanted)
	leaders, _ := h.leadersOf(topics)
	resume := worktime.Pause(ctx)
	h.Failures.Ping(ctx, leaders)
	resume()
	silent := func(node int32) bool { return time.Since(h.Failures.Of(node).Silent) < maxFenceWait }
	h.holdWhile(ctx, r, maxFenceWait, func() bool {
		leaders, unassigned := h.leadersOf(topics)
		return unassigned || slices.ContainsFunc(leaders, silent)
	})
}

// leadersOf also reports whether a partition has just lost its leader, and has no successor yet.
func (h *Handlers) leadersOf(topics []*catalog.Topic) (leaders []int32, unassigned bool) {
	for _, topic := range topics {
		for partition := range topic.Partitions {
			if led := h.Cluster.Leader(topic, partition); led.justLost() {
				_, lives := h.broker(led.Assigned)
				unassigned = unassigned || !lives
			} else if led.Leader != NoBroker && !slices.Contains(leaders, led.Leader) {
				leaders = append(leaders, led.Leader)
			}
		}
	}
	return leaders, unassigned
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

// withCrashed keeps a broker that has just crashed in librdkafka's list. If one response drops a
// broker and names its successors, the library forgets them until its next refresh, a second later.
// A frozen broker is dropped at once, because only that ends the requests that wait for it.
func (h *Handlers) withCrashed(conn *protocol.Conn, listed []kmsg.MetadataResponseBroker) []kmsg.MetadataResponseBroker {
	for _, b := range h.Cluster.Brokers() {
		if h.Failures == nil || !b.Fenced || slices.ContainsFunc(listed, func(l kmsg.MetadataResponseBroker) bool { return l.NodeID == b.NodeID }) {
			continue
		}
		failure := h.Failures.Of(b.NodeID)
		if row, reached := b.endpoint(conn.Listener()); reached && failure.Closed && time.Since(failure.Fenced) < crashMemory {
			listed = append(listed, row)
		}
	}
	return listed
}
