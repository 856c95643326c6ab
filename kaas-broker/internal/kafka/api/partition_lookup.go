package api

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-protocol"
	"github.com/kaas-rs/kaas/kaas-storage"
)

// partitionName is a partition as requests name it.
type partitionName struct {
	topic string
	index int32
}

// topicFor finds a topic by name for a client that wants to do operation on it. An unauthorized
// client does not learn whether the topic exists.
func (h *Handlers) topicFor(conn *protocol.Conn, snapshot *catalog.Snapshot, operation auth.Operation, name string) (*catalog.Topic, error) {
	if !h.mayTopic(conn, operation, name) {
		return nil, kerr.TopicAuthorizationFailed
	}
	return findTopic(snapshot, name)
}

func findTopic(snapshot *catalog.Snapshot, name string) (*catalog.Topic, error) {
	topic, known := snapshot.ByName(name)
	if !known {
		return nil, kerr.UnknownTopicOrPartition
	}
	return topic, nil
}

// partition finds an open partition without waiting.
func (h *Handlers) partition(topic *catalog.Topic, index int32) (*storage.Partition, error) {
	if !topic.HasPartition(index) {
		return nil, kerr.UnknownTopicOrPartition
	}
	return h.Partitions.Partition(topic, index)
}

// awaitServed returns when the topic's partitions from first on are served or have failed once, or
// at the client's deadline. The first produce after the response then finds a leader. The change
// stays in effect even if they are not served.
func (h *Handlers) awaitServed(ctx context.Context, topic *catalog.Topic, first int32, until time.Time) {
	ctx, cancel := context.WithDeadline(ctx, until)
	defer cancel()
	for index := first; index < topic.Partitions && ctx.Err() == nil; index++ {
		// The partition's next request handles the outcome.
		_, _ = h.Partitions.Await(ctx, topic, index)
	}
}

// compareLeaderEpoch compares the epoch that a client believes to be current with the partition's
// (KIP-320); -1 is not checked. If they differ, a replaced leader cannot tell which is right, and
// Java consumers retry it forever after UNKNOWN_LEADER_EPOCH. So neither error is harmless.
func compareLeaderEpoch(p *storage.Partition, believed int32) error {
	epoch := int32(p.Epoch())
	if believed < 0 || believed == epoch {
		return nil
	}
	if believed < epoch {
		return kerr.FencedLeaderEpoch
	}
	return kerr.UnknownLeaderEpoch
}

// leads reports whether a partition's leadership has not ended, as far as is known here.
func leads(p *storage.Partition) bool {
	select {
	case <-p.Done():
		return false
	default:
		return true
	}
}

// AwaitServed waits until all partitions of a new topic are served, or the time has come.
func (h *Handlers) AwaitServed(ctx context.Context, topic *catalog.Topic, until time.Time) {
	h.awaitServed(ctx, topic, 0, until)
}
