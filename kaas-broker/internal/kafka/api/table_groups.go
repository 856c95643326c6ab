package api

import (
	"sync"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
)

// groupRoutes are the APIs of groups and their offsets.
func (h *Handlers) groupRoutes() Table {
	return Table{
		// A client that sets only topic names fails with v10, so an upgrade alone must not offer it.
		{Key: kmsg.OffsetCommit, MaxVersion: h.fromLevel(clusterdir.CoordinatorLevel, 9, 10), Start: inTurn(h.offsetCommit)},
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
		{Key: kmsg.ShareGroupHeartbeat, MaxVersion: h.withShareGroups(1), Start: inTurn(h.shareGroupHeartbeat)},
		{Key: kmsg.ShareGroupDescribe, MaxVersion: h.withShareGroups(1), Start: inTurn(h.shareGroupDescribe)},
		{Key: kmsg.DescribeShareGroupOffsets, MaxVersion: h.withShareGroups(1), Start: inTurn(h.describeShareGroupOffsets)},
		{Key: kmsg.AlterShareGroupOffsets, MaxVersion: h.withShareGroups(0), Grace: changeGrace, Start: inTurn(h.alterShareGroupOffsets)},
		{Key: kmsg.DeleteShareGroupOffsets, MaxVersion: h.withShareGroups(0), Grace: changeGrace, Start: inTurn(h.deleteShareGroupOffsets)},
		// Also offered while it is disabled, as in Kafka, so that kaas status can name the
		// application.
		{Key: kmsg.StreamsGroupHeartbeat, MaxVersion: upTo(1), Start: inTurn(h.streamsGroupHeartbeat)},
		{Key: kmsg.StreamsGroupDescribe, MaxVersion: h.withStreamsGroups(1), Start: inTurn(h.streamsGroupDescribe)},
	}
}

// withConsumerProtocol offers an API up to a version if the settings and the format level allow the
// consumer group protocol.
func (h *Handlers) withConsumerProtocol(version int16) func() int16 {
	byLevel := h.fromLevel(clusterdir.CoordinatorLevel, notOffered, version)
	enabled := sync.OnceValue(func() bool { return h.Config.Values.ConsumerGroups().Enabled })
	return func() int16 {
		if !enabled() {
			return notOffered
		}
		return byLevel()
	}
}

// withStreamsGroups is withConsumerProtocol for streams groups.
func (h *Handlers) withStreamsGroups(version int16) func() int16 {
	if !h.streamsEnabled {
		return upTo(notOffered)
	}
	return h.fromLevel(clusterdir.StreamsLevel, notOffered, version)
}

// withShareGroups offers an API up to a version if the format level allows share groups.
func (h *Handlers) withShareGroups(version int16) func() int16 {
	return h.fromLevel(clusterdir.ShareLevel, notOffered, version)
}
