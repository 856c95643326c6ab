package simulation

import (
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// classic is a member of the classic protocol that subscribes to the steady topic.
//
// Only SyncGroup renews its lease: a coordinator that is still loading accepts any Heartbeat.
type classic struct {
	*member
	eager  bool // it gives up all partitions before it joins; otherwise it is cooperative (KIP-429)
	synced bool // it has the assignment of its generation and no reason to join again
}

func (c *classic) step() time.Duration {
	switch {
	case !c.conn.open():
		return backoff
	case c.synced:
		c.heartbeat()
	default:
		c.rebalance()
	}
	if !c.synced {
		return backoff
	}
	return heartbeatInterval
}

func (c *classic) heartbeat() {
	request, sent := &kmsg.HeartbeatRequest{Version: 4, Group: c.group.id, MemberID: c.id, InstanceID: c.instance, Generation: c.epoch}, time.Now()
	if response, err := exchange[*kmsg.HeartbeatResponse](c.conn, request, c.conn.timeout); err == nil && c.accepted(response.ErrorCode) {
		c.confirmed = sent
		c.own(c.epoch, c.owned)
	}
}

// accepted acts on an error code, and reports whether there is none.
func (c *classic) accepted(code int16) bool {
	switch {
	case code == 0:
		return true
	case c.conn.moved(code):
	case code == kerr.RebalanceInProgress.Code:
		c.synced = false
	// A failover forgets the id that a static member got in an unfinished rebalance.
	case code == kerr.UnknownMemberID.Code, code == kerr.FencedInstanceID.Code:
		if c.hasLease() {
			c.errorf("it was removed %v before any timeout", time.Until(c.lease))
		}
		c.id, c.lease = "", time.Time{}
		fallthrough
	case code == kerr.IllegalGeneration.Code:
		c.synced = false
		c.own(0, nil)
	default:
		c.errorf("a request of generation %d was refused: %v", c.epoch, kerr.ErrorForCode(code))
	}
	return false
}

func (c *classic) rebalance() {
	if c.eager {
		c.own(c.epoch, nil)
	}
	joined := c.join()
	if joined == nil {
		return
	}
	request := &kmsg.SyncGroupRequest{
		Version: 5, Group: c.group.id, MemberID: c.id, InstanceID: c.instance, Generation: joined.Generation,
		ProtocolType: joined.ProtocolType, Protocol: joined.Protocol,
	}
	if joined.LeaderID == c.id && !joined.SkipAssignment {
		request.GroupAssignment = c.assign(joined.Members)
	}
	sent := time.Now()
	response, err := exchange[*kmsg.SyncGroupResponse](c.conn, request, c.conn.timeout+c.group.timeout)
	if err != nil || !c.accepted(response.ErrorCode) || c.misbehaves(12) {
		return
	}
	assigned := c.decode(response.MemberAssignment)
	revokes := len(c.owned.without(assigned)) > 0
	if revokes { // under the old lease: the member may have been removed since, and added again by its join
		c.own(joined.Generation, c.owned.with(assigned))
		time.Sleep(randomDuration(c.random, 0, time.Second))
	}
	c.synced, c.confirmed, c.lease = !revokes, sent, sent.Add(c.group.timeout)
	c.own(joined.Generation, assigned)
}

// join returns nil if it has to be repeated.
func (c *classic) join() *kmsg.JoinGroupResponse {
	metadata := kmsg.ConsumerMemberMetadata{Version: 1, Topics: []string{steady}}
	if owned := c.owned.byTopic()[c.group.run.steadyID]; len(owned) > 0 {
		metadata.OwnedPartitions = []kmsg.ConsumerMemberMetadataOwnedPartition{{Topic: steady, Partitions: owned}}
	}
	timeout := int32(c.group.timeout.Milliseconds())
	response, err := exchange[*kmsg.JoinGroupResponse](c.conn, &kmsg.JoinGroupRequest{
		Version: 9, Group: c.group.id, MemberID: c.id, InstanceID: c.instance, SessionTimeoutMillis: timeout, RebalanceTimeoutMillis: timeout,
		ProtocolType: "consumer", Protocols: []kmsg.JoinGroupRequestProtocol{{Name: "cooperative", Metadata: metadata.AppendTo(nil)}},
	}, c.conn.timeout+c.group.timeout)
	switch {
	case err != nil:
		return nil
	case response.ErrorCode == kerr.MemberIDRequired.Code:
		c.id = response.MemberID
		return nil
	case !c.accepted(response.ErrorCode):
		return nil
	}
	c.id = response.MemberID
	return response
}

// assign deals the partitions out in turn, and holds back those that another member still owns.
func (c *classic) assign(members []kmsg.JoinGroupResponseMember) []kmsg.SyncGroupRequestGroupAssignment {
	slices.SortFunc(members, func(a, b kmsg.JoinGroupResponseMember) int { return strings.Compare(a.MemberID, b.MemberID) })
	heldBack := map[int32]bool{}
	for i, m := range members {
		var metadata kmsg.ConsumerMemberMetadata
		if err := metadata.ReadFrom(m.ProtocolMetadata); err != nil {
			c.errorf("the subscription of %s: %v", m.MemberID, err)
		}
		for _, t := range metadata.OwnedPartitions {
			for _, index := range t.Partitions {
				heldBack[index] = heldBack[index] || int(index)%len(members) != i
			}
		}
	}
	rows := make([]kmsg.SyncGroupRequestGroupAssignment, len(members))
	for i, m := range members {
		topic := kmsg.ConsumerMemberAssignmentTopic{Topic: steady}
		for index := int32(i); index < partitions; index += int32(len(members)) {
			if !heldBack[index] {
				topic.Partitions = append(topic.Partitions, index)
			}
		}
		assignment := kmsg.ConsumerMemberAssignment{Topics: []kmsg.ConsumerMemberAssignmentTopic{topic}}
		rows[i].MemberID, rows[i].MemberAssignment = m.MemberID, assignment.AppendTo(nil)
	}
	return rows
}

func (c *classic) decode(encoded []byte) partitionSet {
	var assignment kmsg.ConsumerMemberAssignment
	if err := assignment.ReadFrom(encoded); err != nil {
		c.errorf("its assignment %x: %v", encoded, err)
	}
	assigned := partitionSet{}
	for _, t := range assignment.Topics {
		if t.Topic != steady {
			c.errorf("it was assigned topic %s", t.Topic)
		}
		for _, index := range t.Partitions {
			assigned[topicPartition{c.group.run.steadyID, index}] = true
		}
	}
	return assigned
}

func (c *classic) leave() bool {
	request := &kmsg.LeaveGroupRequest{Version: 5, Group: c.group.id, Members: []kmsg.LeaveGroupRequestMember{{MemberID: c.id}}}
	response, err := exchange[*kmsg.LeaveGroupResponse](c.conn, request, c.conn.timeout)
	return err == nil && response.ErrorCode == 0 && response.Members[0].ErrorCode == 0
}
