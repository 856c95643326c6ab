package api

import (
	"context"
	"net"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
	"github.com/kaas-rs/kaas/kaas-coordinator/group"
	"github.com/kaas-rs/kaas/kaas-coordinator/offset"
	"github.com/kaas-rs/kaas/kaas-coordinator/share"
	"github.com/kaas-rs/kaas/kaas-coordinator/streams"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// Groups coordinates the consumer groups of this broker's slots. See coordinator.Coordinator for
// the errors.
type Groups interface {
	Status(id string) error
	Join(ctx context.Context, id string, r group.JoinRequest) (group.JoinResult, error)
	Sync(ctx context.Context, id string, r group.SyncRequest) (group.SyncResult, error)
	Heartbeat(ctx context.Context, id string, member group.Identity) error
	Leave(ctx context.Context, id string, members []group.LeaveRequest) ([]error, error)
	Commit(ctx context.Context, id string, r coordinator.CommitRequest) ([]error, error)
	Fetch(ctx context.Context, id string, r coordinator.FetchRequest) ([]coordinator.FetchedOffset, error)
	Describe(ctx context.Context, id string) (group.Description, error)
	List(ctx context.Context) ([]coordinator.Listed, error)
	ListPossibleReaders(ctx context.Context, topics map[string]bool) ([]coordinator.Listed, error)
	Delete(ctx context.Context, id string) error
	ConsumerHeartbeat(ctx context.Context, id string, h consumer.Heartbeat) (consumer.HeartbeatResult, error)
	DescribeConsumers(ctx context.Context, id string) (consumer.Description, error)
	DeleteOffsets(ctx context.Context, id string, partitions []offset.Partition) ([]error, error)

	ShareHeartbeat(ctx context.Context, id string, h share.Heartbeat) (consumer.HeartbeatResult, error)
	DescribeShareGroup(ctx context.Context, id string) (consumer.Description, error)
	ShareOffsets(ctx context.Context, id string) ([]coordinator.ShareOffset, error)
	ResetShareOffsets(ctx context.Context, id string, starts map[share.Partition]int64) error
	DeleteShareOffsets(ctx context.Context, id string, topics []string) (map[string]bool, error)

	StreamsHeartbeat(ctx context.Context, id string, h streams.Heartbeat) (streams.HeartbeatResult, error)
	DescribeStreams(ctx context.Context, id string) (streams.Description, error)
}

// mayGroup is GROUP_AUTHORIZATION_FAILED for a client that may not do operation on a group,
// existing or not.
func (h *Handlers) mayGroup(conn *protocol.Conn, operation auth.Operation, id string) error {
	if !h.may(conn, operation, auth.Group, id) {
		return kerr.GroupAuthorizationFailed
	}
	return nil
}

// whileServing returns a context that ends with ctx or when the server begins to drain: members
// that wait for each other would delay the shutdown. A waiting member gets
// NOT_COORDINATOR, which is the cause of its end.
func whileServing(ctx context.Context, conn *protocol.Conn) (context.Context, context.CancelFunc) {
	serving, cancel := context.WithCancelCause(ctx)
	go func() {
		select {
		case <-conn.Draining():
			cancel(coordinator.ErrNotCoordinator)
		case <-serving.Done():
		}
	}()
	return serving, func() { cancel(context.Canceled) }
}

// hostOf is a client's address as Kafka shows it.
func hostOf(conn *protocol.Conn) string {
	if conn.Remote() == nil {
		return ""
	}
	host, _, err := net.SplitHostPort(conn.Remote().String())
	if err != nil {
		return ""
	}
	return "/" + host
}

// textOf is a text that may be missing.
func textOf(text *string) string {
	if text == nil {
		return ""
	}
	return *text
}

// groupOperationsWithConfigs is authorizedOperations for the request versions that came with group
// settings. Older versions keep the operations of Kafka 3.7.
func (h *Handlers) groupOperationsWithConfigs(conn *protocol.Conn, id string) int32 {
	bits := h.authorizedOperations(conn, auth.Group, id)
	for _, operation := range [...]auth.Operation{auth.DescribeConfigs, auth.AlterConfigs} {
		if h.hasACL(conn, operation, auth.Group, id) {
			bits |= 1 << operation
		}
	}
	return bits
}

// offsetsWithTopicIDs is the version from which OffsetCommit and OffsetFetch name topics by id.
const offsetsWithTopicIDs = 10

// offsetTopic returns the name of a topic in a request for offsets. The error is UNKNOWN_TOPIC_ID
// or TOPIC_AUTHORIZATION_FAILED.
func (h *Handlers) offsetTopic(
	conn *protocol.Conn, snapshot *catalog.Snapshot, operation auth.Operation, byID bool, name string, id uuid.UUID,
) (string, error) {
	if byID {
		topic, known := snapshot.ByID(id)
		if !known {
			return "", kerr.UnknownTopicID
		}
		name = topic.Name
	}
	if !h.mayTopic(conn, operation, name) {
		return "", kerr.TopicAuthorizationFailed
	}
	return name, nil
}
