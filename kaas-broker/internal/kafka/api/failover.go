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
	leaders := h.leadersOf(topics)
	resume := worktime.Pause(ctx)
	h.Failures.Ping(ctx, leaders)
	resume()
	wait := successorWait{handlers: h, topics: topics}
	h.holdUntil(ctx, r.Header.Key, r.Received.Add(maxFenceWait), wait.due)
}

// leadersOf returns each broker once that leads a partition of the topics.
func (h *Handlers) leadersOf(topics []*catalog.Topic) (leaders []int32) {
	for _, topic := range topics {
		for partition := range topic.Partitions {
			leader := h.Cluster.Leader(topic, partition).Leader
			if leader != NoBroker && !slices.Contains(leaders, leader) {
				leaders = append(leaders, leader)
			}
		}
	}
	return leaders
}

// successorWait is what one Metadata request waits for. It remembers the partition that holds the
// request, so that a change which leaves that partition waiting costs one lookup and not a scan.
type successorWait struct {
	handlers *Handlers
	topics   []*catalog.Topic

	topic     *catalog.Topic // nil until a partition has held the request
	partition int32
}

// due returns until when some partition holds the request, or the zero time if none does.
func (w *successorWait) due() time.Time {
	h := w.handlers
	now := time.Now()
	if w.topic != nil {
		if due := h.successorDue(h.Cluster.Leader(w.topic, w.partition)); due.After(now) {
			return due
		}
	}
	var answering []int32 // Failures.Of takes a lock, so it is asked once for each leader
	for _, topic := range w.topics {
		for partition := range topic.Partitions {
			led := h.Cluster.Leader(topic, partition)
			if slices.Contains(answering, led.Leader) {
				continue
			}
			if due := h.successorDue(led); due.After(now) {
				w.topic = topic
				w.partition = partition
				return due
			}
			if led.Leader != NoBroker {
				answering = append(answering, led.Leader)
			}
		}
	}
	return time.Time{}
}

// successorDue returns until when a request waits for a partition to be reassigned. That is in the
// future if its leader is silent, or if it has just lost its leader and has no live successor.
func (h *Handlers) successorDue(led Leadership) time.Time {
	if led.Leader != NoBroker {
		return h.Failures.Of(led.Leader).Silent.Add(maxFenceWait)
	}
	if _, lives := h.broker(led.Assigned); lives {
		return time.Time{}
	}
	return led.Lost.Add(maxHold)
}

// knownTopics returns each topic once, however often a request names it.
func (h *Handlers) knownTopics(wanted []kmsg.MetadataRequestTopic) (topics []*catalog.Topic) {
	snapshot := h.Catalog.Snapshot()
	seen := map[*catalog.Topic]bool{}
	for i := range wanted {
		topic, known := snapshot.ByID(wanted[i].TopicID)
		if !known {
			topic, known = snapshot.ByName(textOf(wanted[i].Topic))
		}
		if known && !seen[topic] {
			seen[topic] = true
			topics = append(topics, topic)
		}
	}
	return topics
}

// withCrashed keeps a broker that has just crashed in librdkafka's list. If one response drops a
// broker and names its successors, the library forgets them until its next refresh, a second later.
// A frozen broker is dropped at once, because only that ends the requests that wait for it.
func (h *Handlers) withCrashed(conn *protocol.Conn, listed []kmsg.MetadataResponseBroker) []kmsg.MetadataResponseBroker {
	for _, b := range h.Cluster.Brokers() {
		hasItsID := func(l kmsg.MetadataResponseBroker) bool { return l.NodeID == b.NodeID }
		if h.Failures == nil || !b.Fenced || slices.ContainsFunc(listed, hasItsID) {
			continue
		}
		failure := h.Failures.Of(b.NodeID)
		row, reached := b.endpoint(conn.Listener())
		if reached && failure.Closed && time.Since(failure.Fenced) < crashMemory {
			listed = append(listed, row)
		}
	}
	return listed
}
