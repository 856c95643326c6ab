package api

import (
	"github.com/kaas-rs/kaas/kaas-auth"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

// allowAll is the authorizer of a broker without access control.
type allowAll struct{}

func (allowAll) Authorize(*auth.Subject, auth.Operation, auth.Resource) bool { return true }

func (allowAll) AuthorizeAny(*auth.Subject, auth.Operation, auth.ResourceType) bool { return true }

// notAsked stands for authorized operations that the client did not ask for (KIP-430).
const notAsked int32 = -1 << 31

// The operations that exist on each type of resource (Kafka's AclEntry.supportedOperations).
var (
	topicOperations = [...]auth.Operation{
		auth.Read, auth.Write, auth.Create, auth.Describe, auth.Delete,
		auth.Alter, auth.DescribeConfigs, auth.AlterConfigs,
	}
	groupOperations = [...]auth.Operation{
		auth.Read, auth.Delete, auth.Describe,
	}
	clusterOperations = [...]auth.Operation{
		auth.Create, auth.ClusterAction, auth.DescribeConfigs, auth.AlterConfigs,
		auth.IdempotentWrite, auth.Alter, auth.Describe,
	}
)

// may reports whether the client may do operation on a resource, existing or not.
func (h *Handlers) may(conn *protocol.Conn, operation auth.Operation, resource auth.ResourceType, name string) bool {
	subject := conn.Subject()
	allowed := h.Authorizer.Authorize(subject, operation, auth.Resource{Type: resource, Name: name})
	if !allowed {
		// For who wonders which rule is missing. Another right may do instead, and lists ask much.
		h.Logger.Trace().Str("principal", subject.Principal).Stringer("client", subject.Addr).
			Stringer("operation", operation).Stringer("resource", resource).Str("name", name[:min(len(name), maxMessage)]).Msg("ACL denied the request")
	}
	return allowed
}

// mayTopic reports whether the client may do operation on a topic, existing or not.
func (h *Handlers) mayTopic(conn *protocol.Conn, operation auth.Operation, topic string) bool {
	return h.may(conn, operation, auth.Topic, topic)
}

// mayAnyTopic reports whether there may be a topic on which the client may do operation.
func (h *Handlers) mayAnyTopic(conn *protocol.Conn, operation auth.Operation) bool {
	return h.Authorizer.AuthorizeAny(conn.Subject(), operation, auth.Topic)
}

// mayCluster reports whether the client may do operation on the cluster.
func (h *Handlers) mayCluster(conn *protocol.Conn, operation auth.Operation) bool {
	return h.may(conn, operation, auth.Cluster, auth.ClusterName)
}

// authorizedOperations is the bit set of what the client may do (KIP-430): bit n for the operation
// with code n.
func (h *Handlers) authorizedOperations(conn *protocol.Conn, resource auth.ResourceType, name string) int32 {
	operations := topicOperations[:]
	switch resource { //nolint:exhaustive // what else is asked about has the operations of a topic
	case auth.Cluster:
		operations = clusterOperations[:]
	case auth.Group:
		operations = groupOperations[:]
	}
	var bits int32
	for _, operation := range operations {
		if h.may(conn, operation, resource, name) {
			bits |= 1 << operation
		}
	}
	return bits
}

// clusterOperationsFor is 0 for a client that may not describe the cluster.
func (h *Handlers) clusterOperationsFor(conn *protocol.Conn) int32 {
	if !h.mayCluster(conn, auth.Describe) {
		return 0
	}
	return h.authorizedOperations(conn, auth.Cluster, auth.ClusterName)
}
