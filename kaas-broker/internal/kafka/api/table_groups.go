package api

import (
	"sync"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// groupRoutes are the APIs of groups and their offsets.
func (h *Handlers) groupRoutes() Table {
	return Table{
		{Key: kmsg.OffsetCommit, MaxVersion: upTo(10), Start: inTurn(h.offsetCommit)},
		{Key: kmsg.OffsetFetch, MaxVersion: upTo(10), Start: inTurn(h.offsetFetch)},
		{Key: kmsg.JoinGroup, Start: inTurn(h.joinGroup)},
		{Key: kmsg.Heartbeat, Start: inTurn(h.heartbeat)},
		{Key: kmsg.LeaveGroup, Start: inTurn(h.leaveGroup)},
		{Key: kmsg.SyncGroup, Start: inTurn(h.syncGroup)},
		{Key: kmsg.DescribeGroups, MaxVersion: upTo(6), Start: inTurn(h.describeGroups)},
		{Key: kmsg.ListGroups, MaxVersion: upTo(5), Start: inTurn(h.listGroups)},
		{Key: kmsg.DeleteGroups, MaxVersion: upTo(3), Grace: changeGrace, Start: inTurn(h.deleteGroups)},
		{Key: kmsg.OffsetDelete, Grace: changeGrace, Start: inTurn(h.offsetDelete)},
		{Key: kmsg.ConsumerGroupHeartbeat, MaxVersion: h.withConsumerProtocol(1), Start: inTurn(h.consumerGroupHeartbeat)},
		{Key: kmsg.ConsumerGroupDescribe, MaxVersion: h.withConsumerProtocol(1), Start: inTurn(h.consumerGroupDescribe)},
		{Key: kmsg.ShareGroupHeartbeat, MaxVersion: upTo(1), Start: inTurn(h.shareGroupHeartbeat)},
		{Key: kmsg.ShareGroupDescribe, MaxVersion: upTo(1), Start: inTurn(h.shareGroupDescribe)},
		{Key: kmsg.DescribeShareGroupOffsets, MaxVersion: upTo(1), Start: inTurn(h.describeShareGroupOffsets)},
		{Key: kmsg.AlterShareGroupOffsets, MaxVersion: upTo(0), Grace: changeGrace, Start: inTurn(h.alterShareGroupOffsets)},
		{Key: kmsg.DeleteShareGroupOffsets, MaxVersion: upTo(0), Grace: changeGrace, Start: inTurn(h.deleteShareGroupOffsets)},
		// Also offered while it is disabled, as in Kafka, so that kaas status can name the
		// application.
		{Key: kmsg.StreamsGroupHeartbeat, MaxVersion: upTo(1), Start: inTurn(h.streamsGroupHeartbeat)},
		{Key: kmsg.StreamsGroupDescribe, MaxVersion: h.withStreamsGroups(1), Start: inTurn(h.streamsGroupDescribe)},
	}
}

// withConsumerProtocol offers an API up to a version if the settings allow the consumer
// group protocol.
func (h *Handlers) withConsumerProtocol(version int16) func() int16 {
	enabled := sync.OnceValue(func() bool { return h.Config.Values.ConsumerGroups().Enabled })
	return func() int16 {
		if !enabled() {
			return notOffered
		}
		return version
	}
}

// withStreamsGroups is withConsumerProtocol for streams groups.
func (h *Handlers) withStreamsGroups(version int16) func() int16 {
	if !h.streamsEnabled {
		return upTo(notOffered)
	}
	return upTo(version)
}
