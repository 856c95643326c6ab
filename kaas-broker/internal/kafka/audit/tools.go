package audit

import (
	"cmp"
	"fmt"
	"sync"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-protocol"
)

// maxCommitted bounds the groups that are remembered for one connection.
const maxCommitted = 100

// tools tells administrative tools from applications, where both send the same request: a reset of
// offsets is an OffsetCommit, the removal of a member a LeaveGroup, and the abort of a transaction
// an InitProducerId. A tool first describes the group or the transaction on the same connection,
// which consumers and producers never do.
type tools struct {
	mu    sync.Mutex
	conns map[*protocol.Conn]*usage
}

type usage struct {
	described bool
	committed map[string]bool // groups with a logged commit since the last description
}

// with calls f with the usage of a connection, which it forgets when the connection closes.
func (t *tools) with(conn *protocol.Conn, f func(*usage)) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.conns[conn] == nil {
		t.conns[conn] = &usage{committed: map[string]bool{}}
		conn.OnClose(func() {
			t.mu.Lock()
			defer t.mu.Unlock()
			delete(t.conns, conn)
		})
	}
	f(t.conns[conn])
}

func (c changes) noteDescription(kmsg.Request, kmsg.Response) {
	c.log.tools.with(c.conn, func(u *usage) {
		u.described = true
		clear(u.committed)
	})
}

func (c changes) isFromTool() (described bool) {
	c.log.tools.with(c.conn, func(u *usage) { described = u.described })
	return described
}

// commitOffsets logs commits by clients that are not members of the group. A consumer that assigns
// its partitions itself commits that way all the time, so only a connection's first commit counts,
// and the first after each description.
func (c changes) commitOffsets(request *kmsg.OffsetCommitRequest, response *kmsg.OffsetCommitResponse) {
	if request.Generation >= 0 || request.MemberID != "" || len(request.Topics) != len(response.Topics) {
		return
	}
	c.operation = "ResetOffsets"
	c.log.tools.with(c.conn, func(u *usage) {
		name := truncate(request.Group, maxNameBytes)
		if u.committed[name] {
			return
		}
		if len(u.committed) >= maxCommitted {
			clear(u.committed)
		}
		for i, t := range request.Topics {
			topic := cmp.Or(t.Topic, uuid.UUID(t.TopicID).String())
			for j, p := range response.Topics[i].Partitions { // in the order of the request
				c.add(group(request.Group), fmt.Sprintf("topic=%.300s; partition=%d; offset=%d", topic, p.Partition, t.Partitions[j].Offset), p.ErrorCode)
				u.committed[name] = u.committed[name] || p.ErrorCode == 0
			}
		}
	})
}

// removeMembers also logs a removal by instance id alone: a member names its own member id.
func (c changes) removeMembers(request *kmsg.LeaveGroupRequest, response *kmsg.LeaveGroupResponse) {
	c.operation = "RemoveMember"
	for i, m := range response.Members {
		if i < len(request.Members) && request.Members[i].MemberID == "" || c.isFromTool() {
			c.add(group(request.Group), "member="+cmp.Or(*cmp.Or(m.InstanceID, new("")), m.MemberID), response.ErrorCode, m.ErrorCode)
		}
	}
}

// fenceProducer logs CONCURRENT_TRANSACTIONS too, because the abort may have begun.
func (c changes) fenceProducer(request *kmsg.InitProducerIDRequest, response *kmsg.InitProducerIDResponse) {
	if request.TransactionalID != nil && c.isFromTool() {
		c.operation = "FenceProducer"
		c.add("TRANSACTIONAL_ID:"+*request.TransactionalID, "", response.ErrorCode)
	}
}
