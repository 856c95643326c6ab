package audit

import (
	"cmp"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-protocol"
)

// describer reports the changes of one API's request, with their results in its response.
type describer func(changes, kmsg.Request, kmsg.Response)

func of[Q kmsg.Request, A kmsg.Response](describe func(changes, Q, A)) describer {
	return func(c changes, request kmsg.Request, response kmsg.Response) {
		q, isRequest := request.(Q)
		a, isResponse := response.(A)
		if isRequest && isResponse {
			describe(c, q, a)
		}
	}
}

var describers = map[kmsg.Key]describer{
	kmsg.AlterClientQuotas:         of(changes.alterQuotas),
	kmsg.AlterConfigs:              of(changes.replaceConfigs),
	kmsg.AlterPartitionAssignments: of(changes.reassignPartitions),
	kmsg.AlterReplicaLogDirs:       of(changes.movePartitions),
	kmsg.AlterShareGroupOffsets:    of(changes.alterShareOffsets),
	kmsg.AlterUserSCRAMCredentials: of(changes.alterCredentials),
	kmsg.CreateACLs:                of(changes.createACLs),
	kmsg.CreatePartitions:          of(changes.createPartitions),
	kmsg.CreateTopics:              of(changes.createTopics),
	kmsg.DeleteACLs:                of(changes.deleteACLs),
	kmsg.DeleteGroups:              of(changes.deleteGroups),
	kmsg.DeleteRecords:             of(changes.deleteRecords),
	kmsg.DeleteShareGroupOffsets:   of(changes.deleteShareOffsets),
	kmsg.DeleteTopics:              of(changes.deleteTopics),
	kmsg.ElectLeaders:              of(changes.electLeaders),
	kmsg.IncrementalAlterConfigs:   of(changes.alterConfigs),
	kmsg.OffsetDelete:              of(changes.deleteOffsets),
	kmsg.UnregisterBroker:          of(changes.unregisterBroker),
	kmsg.UpdateFeatures:            of(changes.updateFeatures),
	kmsg.WriteTxnMarkers:           of(changes.writeMarkers),

	// See tools.
	kmsg.ConsumerGroupDescribe: changes.noteDescription,
	kmsg.DescribeGroups:        changes.noteDescription,
	kmsg.DescribeTransactions:  changes.noteDescription,
	kmsg.StreamsGroupDescribe:  changes.noteDescription,
	kmsg.InitProducerID:        of(changes.fenceProducer),
	kmsg.LeaveGroup:            of(changes.removeMembers),
	kmsg.OffsetCommit:          of(changes.commitOffsets),
}

// IsAdministrative reports whether Changed describes the requests of an API.
func IsAdministrative(key kmsg.Key) bool { return describers[key] != nil }

// Changed records each change of an administrative request. Dry runs are left out.
func (l *Log) Changed(conn *protocol.Conn, request kmsg.Request, response kmsg.Response) {
	if describe := describers[kmsg.Key(request.Key())]; describe != nil {
		describe(changes{l, conn, kmsg.NameForKey(request.Key())}, request, response)
	}
}

// Executed records one of kaas's own operations, with its Kafka error code.
func (l *Log) Executed(conn *protocol.Conn, operation, resource, details string, code int16) {
	changes{l, conn, operation}.add(resource, details, code)
}

// AutoCreated records a topic that a client's Metadata or StreamsGroupHeartbeat request has
// created.
func (l *Log) AutoCreated(conn *protocol.Conn, topic string) {
	changes{l, conn, "AutoCreateTopic"}.add(Topic(topic), "", 0)
}

// Topic names a topic as a resource.
func Topic(name string) string { return "TOPIC:" + name }

// changes are those of one request.
type changes struct {
	log       *Log
	conn      *protocol.Conn
	operation string
}

// add records one change. Its result is the first error among codes.
func (c changes) add(resource, details string, codes ...int16) {
	e := entryOf(eventChange, c.conn)
	e.operation, e.resource, e.details, e.result = c.operation, resource, details, resultOK
	switch code := cmp.Or(codes...); code {
	case 0:
	case kerr.TopicAuthorizationFailed.Code, kerr.GroupAuthorizationFailed.Code, kerr.ClusterAuthorizationFailed.Code,
		kerr.TransactionalIDAuthorizationFailed.Code:
		return // logged as a denial
	case kerr.NotLeaderForPartition.Code, kerr.NotCoordinator.Code, kerr.CoordinatorLoadInProgress.Code:
		return // the client retries
	default:
		e.result = kerr.TypedErrorForCode(code).Message
	}
	c.log.record(e)
}
