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

// may reports whether the client may do operation on a resource, existing or not. It logs a denial.
func (h *Handlers) may(conn *protocol.Conn, operation auth.Operation, resource auth.ResourceType, name string) bool {
	on := auth.Resource{Type: resource, Name: name}
	allowed := h.Authorizer.Authorize(conn.Subject(), operation, on)
	if !allowed {
		h.Audit.Denied(conn, operation, on)
	}
	return allowed
}

// hasACL is may for a check that refuses nothing: it filters a list, or another ACL will do instead.
func (h *Handlers) hasACL(conn *protocol.Conn, operation auth.Operation, resource auth.ResourceType, name string) bool {
	return h.Authorizer.Authorize(conn.Subject(), operation, auth.Resource{Type: resource, Name: name})
}

// hasClusterACL is hasACL for the cluster.
func (h *Handlers) hasClusterACL(conn *protocol.Conn, operation auth.Operation) bool {
	return h.hasACL(conn, operation, auth.Cluster, auth.ClusterName)
}

// seesTopic reports whether a list for the client may name a topic.
func (h *Handlers) seesTopic(conn *protocol.Conn, topic string) bool {
	return h.hasACL(conn, auth.Describe, auth.Topic, topic)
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
		if h.hasACL(conn, operation, resource, name) {
			bits |= 1 << operation
		}
	}
	return bits
}

// clusterOperationsFor is 0 for a client that may not describe the cluster.
func (h *Handlers) clusterOperationsFor(conn *protocol.Conn) int32 {
	if !h.hasClusterACL(conn, auth.Describe) {
		return 0
	}
	return h.authorizedOperations(conn, auth.Cluster, auth.ClusterName)
}
