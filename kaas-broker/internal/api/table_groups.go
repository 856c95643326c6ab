package api

import "github.com/twmb/franz-go/pkg/kmsg"

// groupRoutes are the APIs of consumer groups and their offsets.
func (h *Handlers) groupRoutes() Table {
	return Table{
		{Key: kmsg.OffsetCommit, Start: inTurn(h.offsetCommit)},
		{Key: kmsg.OffsetFetch, Start: inTurn(h.offsetFetch)},
		{Key: kmsg.JoinGroup, Start: inTurn(h.joinGroup)},
		{Key: kmsg.Heartbeat, Start: inTurn(h.heartbeat)},
		{Key: kmsg.LeaveGroup, Start: inTurn(h.leaveGroup)},
		{Key: kmsg.SyncGroup, Start: inTurn(h.syncGroup)},
		{Key: kmsg.DescribeGroups, Start: inTurn(h.describeGroups)},
		{Key: kmsg.ListGroups, Start: inTurn(h.listGroups)},
		{Key: kmsg.DeleteGroups, Grace: changeGrace, Start: inTurn(h.deleteGroups)},
		{Key: kmsg.OffsetDelete, Grace: changeGrace, Start: inTurn(h.offsetDelete)},
	}
}
