package api

import (
	"context"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-protocol"
)

// The keys that code other than the table refers to.
const (
	keyProduce             int16 = 0
	keyFetch               int16 = 1
	keyAlterReplicaLogDirs int16 = 34
)

// changeGrace is how long an administrative change may still begin after its client has left. It is
// short, because a change that begins late may overtake what the client has sent since. Metadata
// has it because it creates topics.
const changeGrace = 2 * time.Second

// Table lists the APIs that this broker serves. Only these are advertised.
func (h *Handlers) Table() []protocol.API {
	return []protocol.API{
		{Key: keyProduce, Pipelined: true, Start: atOnce(h.produce)},
		{Key: keyFetch, Pipelined: true, Start: atOnce(h.fetch)},
		{Key: 2, Start: inTurn(h.listOffsets)},
		{Key: 3, Grace: changeGrace, Start: inTurn(h.metadata)},
		{Key: 8, Start: inTurn(h.offsetCommit)},
		{Key: 9, Start: inTurn(h.offsetFetch)},
		{Key: 10, Start: inTurn(h.findCoordinator)},
		{Key: 11, Start: inTurn(h.joinGroup)},
		{Key: 12, Start: inTurn(h.heartbeat)},
		{Key: 13, Start: inTurn(h.leaveGroup)},
		{Key: 14, Start: inTurn(h.syncGroup)},
		{Key: 15, Start: inTurn(h.describeGroups)},
		{Key: 16, Start: inTurn(h.listGroups)},
		{Key: 19, Grace: changeGrace, Start: inTurn(h.createTopics)},
		{Key: 20, Grace: changeGrace, Start: inTurn(h.deleteTopics)},
		{Key: 21, Grace: changeGrace, Start: inTurn(h.deleteRecords)},
		{Key: 22, Start: inTurn(h.initProducerID)},
		{Key: 23, Start: inTurn(h.offsetForLeaderEpoch)},
		{Key: 24, Start: inTurn(h.addPartitionsToTxn)},
		{Key: 25, Start: inTurn(h.addOffsetsToTxn)},
		{Key: 26, Start: inTurn(h.endTxn)},
		{Key: 27, Start: inTurn(h.writeTxnMarkers)},
		{Key: 28, Start: inTurn(h.txnOffsetCommit)},
		{Key: 29, Start: inTurn(h.describeACLs)},
		{Key: 30, Grace: changeGrace, Start: inTurn(h.createACLs)},
		{Key: 31, Grace: changeGrace, Start: inTurn(h.deleteACLs)},
		{Key: 32, Start: inTurn(h.describeConfigs)},
		{Key: 33, Grace: changeGrace, Start: inTurn(h.alterConfigs)},
		{Key: keyAlterReplicaLogDirs, Grace: changeGrace, Start: inTurn(h.alterReplicaLogDirs)},
		{Key: 35, Start: inTurn(h.describeLogDirs)},
		{Key: 37, Grace: changeGrace, Start: inTurn(h.createPartitions)},
		{Key: 42, Grace: changeGrace, Start: inTurn(h.deleteGroups)},
		{Key: 43, Start: inTurn(h.electLeaders)},
		{Key: 44, Grace: changeGrace, Start: inTurn(h.incrementalAlterConfigs)},
		{Key: 45, Grace: changeGrace, Start: inTurn(h.alterPartitionReassignments)},
		{Key: 46, Start: inTurn(h.listPartitionReassignments)},
		{Key: 47, Grace: changeGrace, Start: inTurn(h.offsetDelete)},
		{Key: 48, Start: inTurn(h.describeClientQuotas)},
		{Key: 49, Grace: changeGrace, Start: inTurn(h.alterClientQuotas)},
		{Key: 50, Start: inTurn(h.describeUserScramCredentials)},
		{Key: 51, Grace: changeGrace, Start: inTurn(h.alterUserScramCredentials)},
		{Key: 55, Start: inTurn(h.describeQuorum)},
		{Key: 57, Start: inTurn(h.updateFeatures)},
		{Key: 60, Start: inTurn(h.describeCluster)},
		{Key: 61, Start: inTurn(h.describeProducers)},
		{Key: 64, Grace: changeGrace, Start: inTurn(h.unregisterBroker)},
		{Key: 65, Start: inTurn(h.describeTransactions)},
		{Key: 66, Start: inTurn(h.listTransactions)},
		{Key: 74, Start: inTurn(h.listClientMetricsResources)},
		{Key: 75, Start: inTurn(h.describeTopicPartitions)},
	}
}

// atOnce makes a row's Start of a handler that begins when its request has been read.
func atOnce[M kmsg.Request](begin func(ctx context.Context, r *protocol.Request, message M) protocol.FinishFunc) protocol.StartFunc {
	return func(ctx context.Context, r *protocol.Request) protocol.FinishFunc {
		message, is := r.Message.(M)
		if !is {
			return func(context.Context) (protocol.Reply, error) { return protocol.Reply{}, mismatch(r) }
		}
		return begin(ctx, r, message)
	}
}

// inTurn makes a row's Start of a handler that does all its work when its turn to answer has come.
// An error of handle closes the connection: what a client is to be told belongs into the response.
func inTurn[M kmsg.Request](handle func(ctx context.Context, r *protocol.Request, message M) (kmsg.Response, error)) protocol.StartFunc {
	return func(_ context.Context, r *protocol.Request) protocol.FinishFunc {
		return func(ctx context.Context) (protocol.Reply, error) {
			message, is := r.Message.(M)
			if !is {
				return protocol.Reply{}, mismatch(r)
			}
			response, err := handle(ctx, r, message)
			return protocol.Reply{Message: response}, err
		}
	}
}

// mismatch is why a connection ends whose request does not hold what its key says.
func mismatch(r *protocol.Request) error {
	return fmt.Errorf("request of key %d holds a %T", r.Header.Key, r.Message)
}

// responseTo returns the response kind of a request, at its version and with defaults.
func responseTo[R kmsg.Response](request kmsg.Request) R {
	return request.ResponseKind().(R)
}
