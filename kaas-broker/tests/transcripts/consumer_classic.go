package transcripts

import "github.com/twmb/franz-go/pkg/kmsg"

// classicConsumer is a client of the classic protocol whose subscription and assignment a broker
// can parse, so that it can be a member of a consumer group.
type classicConsumer struct {
	talk                             *Talk
	group, id                        string
	instance                         *string
	subscription                     kmsg.ConsumerMemberMetadata
	sessionTimeout, rebalanceTimeout int32
	generation                       int32
}

// classicConsumer returns a client that has not joined yet. A consumer group accepts the member id
// that a client chooses; a classic group needs an empty one.
func (t *Talk) classicConsumer(group, id string, topics ...string) *classicConsumer {
	subscription := kmsg.NewConsumerMemberMetadata()
	subscription.Version, subscription.Topics = 3, topics
	return &classicConsumer{talk: t, group: group, id: id, subscription: subscription, sessionTimeout: longTimeout, rebalanceTimeout: longTimeout}
}

// joining reports the last assignment as owned, as a cooperative consumer does.
func (c *classicConsumer) joining() *kmsg.JoinGroupRequest {
	request := joining(c.group, c.id, "range")
	request.InstanceID, request.Protocols[0].Metadata = c.instance, c.subscription.AppendTo(nil)
	request.SessionTimeoutMillis, request.RebalanceTimeoutMillis = c.sessionTimeout, c.rebalanceTimeout
	return request
}

func (c *classicConsumer) syncing() *kmsg.SyncGroupRequest {
	request := syncing(c.group, c.id, c.generation)
	request.InstanceID = c.instance
	return request
}

func (c *classicConsumer) heartbeat() *kmsg.HeartbeatRequest {
	request := heartbeatOf(c.group, c.id, c.generation)
	request.InstanceID = c.instance
	return request
}

// apply takes the member id, the generation or the assignment from a response.
func (c *classicConsumer) apply(response kmsg.Response) {
	switch response := response.(type) {
	case *kmsg.JoinGroupResponse:
		if c.id == "" && response.MemberID != "" {
			c.id = response.MemberID
			c.talk.Member(c.id, "classic")
		}
		if response.ErrorCode == 0 {
			c.generation = response.Generation
		}
	case *kmsg.SyncGroupResponse:
		var assignment kmsg.ConsumerMemberAssignment
		if response.ErrorCode != 0 || assignment.ReadFrom(response.MemberAssignment) != nil {
			return
		}
		c.subscription.OwnedPartitions = nil
		for _, topic := range assignment.Topics {
			owned := kmsg.ConsumerMemberMetadataOwnedPartition(topic)
			c.subscription.OwnedPartitions = append(c.subscription.OwnedPartitions, owned)
		}
	}
}

// enter joins a consumer group and syncs, unrecorded.
func (c *classicConsumer) enter() {
	c.talk.test.Helper()
	c.apply(c.talk.Prepare(9, c.joining()))
	c.apply(c.talk.Prepare(5, c.syncing()))
}

// rejoin is enter, recorded.
func (c *classicConsumer) rejoin(name string) {
	c.talk.test.Helper()
	c.apply(c.talk.Ask(name, 9, c.joining()))
	c.apply(c.talk.Ask(name, 5, c.syncing()))
}

// lead makes a stable classic group whose only member assigns the bytes to itself.
func (c *classicConsumer) lead(assignment []byte) {
	c.talk.test.Helper()
	if c.instance == nil {
		c.apply(c.talk.Prepare(9, c.joining()))
	}
	c.apply(c.talk.Prepare(9, c.joining()))
	request := c.syncing()
	request.GroupAssignment = []kmsg.SyncGroupRequestGroupAssignment{{MemberID: c.id, MemberAssignment: assignment}}
	response := c.talk.Prepare(5, request).(*kmsg.SyncGroupResponse)
	c.talk.worked("sync "+c.group, response.ErrorCode)
	c.apply(response)
}

func classicAssignment(userData []byte, topic string, partitions ...int32) []byte {
	assignment := kmsg.ConsumerMemberAssignment{UserData: userData, Topics: []kmsg.ConsumerMemberAssignmentTopic{{Topic: topic, Partitions: partitions}}}
	return assignment.AppendTo(nil)
}
