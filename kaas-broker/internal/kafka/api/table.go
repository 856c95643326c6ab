package api

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-protocol"
)

// The keys that code other than the table refers to.
const (
	keyProduce = int16(kmsg.Produce)
	keyFetch   = int16(kmsg.Fetch)
)

// changeGrace is how long an administrative change may still begin after its client has left. It is
// short, because a change that begins late may overtake what the client has sent since. Metadata
// has it because it creates topics.
const changeGrace = 2 * time.Second

// Table lists the APIs that this broker serves. Only these are advertised.
func (h *Handlers) Table() Table {
	table := slices.Concat(h.localRoutes(), h.groupRoutes(), h.transactionRoutes(), h.controllerRoutes(), h.membershipRoutes())
	slices.SortFunc(table, func(a, b Route) int { return cmp.Compare(a.Key, b.Key) })
	h.auditChanges(table)
	return table
}

// localRoutes are the APIs for records and metadata that each broker handles itself.
func (h *Handlers) localRoutes() Table {
	return Table{
		{Key: kmsg.Produce, Pipelined: true, Start: atOnce(h.produce), MaxVersion: upTo(13)},
		{Key: kmsg.Fetch, Pipelined: true, Start: atOnce(h.fetch), MaxVersion: upTo(18)},
		{Key: kmsg.ListOffsets, Start: inTurn(h.listOffsets), MaxVersion: upTo(11)},
		{Key: kmsg.Metadata, Grace: changeGrace, Start: inTurn(h.metadata), MaxVersion: upTo(13)},
		{Key: kmsg.FindCoordinator, Start: inTurn(h.findCoordinator), MaxVersion: upTo(6)},
		{Key: kmsg.DeleteRecords, Grace: changeGrace, Start: inTurn(h.deleteRecords)},
		{Key: kmsg.OffsetForLeaderEpoch, Start: inTurn(h.offsetForLeaderEpoch)},
		{Key: kmsg.DescribeACLs, Start: inTurn(h.describeACLs)},
		{Key: kmsg.DescribeLogDirs, Start: inTurn(h.describeLogDirs), MaxVersion: upTo(5)},
		{Key: kmsg.ElectLeaders, Start: inTurn(h.electLeaders)},
		{Key: kmsg.ListPartitionReassignments, Start: inTurn(h.listPartitionReassignments)},
		{Key: kmsg.DescribeClientQuotas, Start: inTurn(h.describeClientQuotas)},
		{Key: kmsg.DescribeUserSCRAMCredentials, Start: inTurn(h.describeUserScramCredentials)},
		{Key: kmsg.DescribeCluster, Start: inTurn(h.describeCluster)},
		{Key: kmsg.ListConfigResources, MaxVersion: upTo(1), Start: inTurn(h.listConfigResources)},
		{Key: kmsg.DescribeTopicPartitions, Start: inTurn(h.describeTopicPartitions)},
		{Key: kmsg.ShareFetch, Pipelined: true, Start: atOnce(h.shareFetch), MaxVersion: upTo(2)},
		{Key: kmsg.ShareAcknowledge, Start: inTurn(h.shareAcknowledge), MaxVersion: upTo(2)},
	}
}

// controllerRoutes are the APIs that need the active controller.
func (h *Handlers) controllerRoutes() Table {
	return Table{
		{
			Key: kmsg.CreateTopics, Grace: changeGrace, Start: inTurn(h.createTopics),
			OnController: always, Uncertain: uncertain(failCreateTopics), Internal: inTurn(h.createAutomatically),
			Repeatable: always, // a topic remembers the request that created it
		},
		{
			Key: kmsg.DeleteTopics, Grace: changeGrace, Start: inTurn(h.deleteTopics),
			OnController: always, Uncertain: uncertain(failDeleteTopics),
			Repeatable: always, // a topic remembers the request that deleted it
		},
		{
			Key: kmsg.CreateACLs, Grace: changeGrace, Start: inTurn(h.createACLs),
			OnController: always, Uncertain: uncertain(failCreateACLs),
		},
		{
			Key: kmsg.DeleteACLs, Grace: changeGrace, Start: inTurn(h.deleteACLs),
			OnController: always, Uncertain: uncertain(failDeleteACLs),
		},
		{
			// Package admin serves the operations of kaas behind this route, and forwards some of them.
			Key: kmsg.DescribeConfigs, Grace: changeGrace, Start: inTurn(h.describeConfigs),
		},
		{
			Key: kmsg.AlterConfigs, Grace: changeGrace, Start: inTurn(h.alterConfigs),
			OnController: unlessOnlyLoggers, Uncertain: uncertain(failAlterConfigs),
		},
		{
			// The leader validates the request, and sends the targets to the controller.
			Key: kmsg.AlterReplicaLogDirs, Grace: changeGrace, Start: inTurn(h.alterReplicaLogDirs),
			Internal: inTurn(h.setTargets), Repeatable: always,
		},
		{
			Key: kmsg.CreatePartitions, Grace: changeGrace, Start: inTurn(h.createPartitions),
			OnController: always, Uncertain: uncertain(failCreatePartitions),
		},
		{
			Key: kmsg.IncrementalAlterConfigs, Grace: changeGrace, Start: inTurn(h.incrementalAlterConfigs),
			OnController: unlessOnlyLoggers, Uncertain: uncertain(failIncrementalAlterConfigs),
		},
		{
			Key: kmsg.AlterPartitionAssignments, Grace: changeGrace, Start: inTurn(h.alterPartitionReassignments),
			OnController: always, Uncertain: uncertain(failAlterReassignments),
			MaxVersion: upTo(1),
		},
		{
			Key: kmsg.AlterClientQuotas, Grace: changeGrace, Start: inTurn(h.alterClientQuotas),
			OnController: always, Uncertain: uncertain(failAlterClientQuotas),
		},
		{
			Key: kmsg.AlterUserSCRAMCredentials, Grace: changeGrace, Start: inTurn(h.alterUserScramCredentials),
			OnController: always, Uncertain: uncertain(failAlterCredentials),
		},
	}
}

// membershipRoutes are the active controller's APIs about the brokers and their features.
func (h *Handlers) membershipRoutes() Table {
	return Table{
		{
			Key: kmsg.DescribeQuorum, Start: inTurn(h.describeQuorum),
			OnController: always, Uncertain: uncertain(failDescribeQuorum),
			MaxVersion: upTo(2),
		},
		{
			Key: kmsg.UpdateFeatures, Start: inTurn(h.updateFeatures), MaxVersion: upTo(2),
			OnController: always, Uncertain: uncertain(failUpdateFeatures),
		},
		{
			Key: kmsg.UnregisterBroker, Grace: changeGrace, Start: inTurn(h.unregisterBroker),
			OnController: always, Uncertain: uncertain(failUnregisterBroker),
		},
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
// An error of handle closes the connection: an error for the client belongs in the response.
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

// mismatch is why a connection ends whose request does not contain what its key says.
func mismatch(r *protocol.Request) error {
	return fmt.Errorf("request of key %d holds a %T", r.Header.Key, r.Message)
}

// responseTo returns the response kind of a request, at its version and with defaults.
func responseTo[R kmsg.Response](request kmsg.Request) R {
	return request.ResponseKind().(R)
}
