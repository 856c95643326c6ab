package simulation

import (
	"maps"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// claimGrace is how long a deposed coordinator may still accept heartbeats that change nothing. Its
// successor's session timeout can start that much before such a heartbeat.
const claimGrace = time.Second

// The member epochs with which a member leaves.
const (
	leaveEpoch       = -1
	staticLeaveEpoch = -2
)

// consumer is a member of the consumer group protocol (KIP-848).
type consumer struct {
	*member
	assignor *string

	assigned partitionSet // by the coordinator; the rest of owned is being revoked
	revokeAt time.Time    // when that revocation completes
	reported partitionSet // as owned, in the last heartbeat
	// inStep is when the last accepted heartbeat was sent that left nothing to revoke. No rebalance
	// timeout has started before.
	inStep time.Time
	// unanswered counts the heartbeats since the last response. Each may have taken effect.
	unanswered   int
	resubscribed bool
	// released was given up at the present epoch.
	released partitionSet
}

func (c *consumer) step() time.Duration {
	if c.misbehaves(20) {
		c.subscription, c.resubscribed = randomSubscription(c.random), true
		c.notef("subscribes to %v", c.subscription)
	}
	if revoked := c.owned.without(c.assigned); len(revoked) > 0 && !time.Now().Before(c.revokeAt) {
		c.released = c.released.with(revoked)
		c.own(c.epoch, c.assigned)
	}
	if !c.conn.open() {
		return backoff
	}
	request, sent := c.heartbeat(), time.Now()
	response, err := exchange[*kmsg.ConsumerGroupHeartbeatResponse](c.conn, request, c.conn.timeout)
	switch {
	case err != nil || c.conn.moved(response.ErrorCode) || c.misbehaves(12): // the last loses the response
		c.unanswered++
		return backoff
	case response.ErrorCode != 0:
		c.refused(response)
		return backoff
	}
	c.accept(response, sent)
	if !maps.Equal(c.owned, c.reported) {
		return 0 // an assignment is acknowledged at once
	}
	return time.Duration(response.HeartbeatIntervalMillis) * time.Millisecond
}

// heartbeat has only the fields that have changed, and all of them in a join or after an error.
func (c *consumer) heartbeat() *kmsg.ConsumerGroupHeartbeatRequest {
	request := c.request(c.epoch)
	full := c.epoch == 0 || c.unanswered > 0
	if full {
		request.RebalanceTimeoutMillis, request.ServerAssignor = int32(c.group.timeout.Milliseconds()), c.assignor
	}
	if full || c.resubscribed {
		request.SubscribedTopicNames, request.SubscribedTopicRegex = append([]string{}, c.subscription.names...), &c.subscription.regex
	}
	if full || !maps.Equal(c.owned, c.reported) {
		request.Topics = []kmsg.ConsumerGroupHeartbeatRequestTopic{}
		for id, indexes := range c.owned.byTopic() {
			request.Topics = append(request.Topics, kmsg.ConsumerGroupHeartbeatRequestTopic{TopicID: id, Partitions: indexes})
		}
	}
	c.reported, c.resubscribed = c.owned, false
	return request
}

func (c *consumer) request(epoch int32) *kmsg.ConsumerGroupHeartbeatRequest {
	request := kmsg.NewPtrConsumerGroupHeartbeatRequest()
	request.Version, request.Group, request.MemberID, request.MemberEpoch, request.InstanceID = 1, c.group.id, c.id, epoch, c.instance
	return request
}

func (c *consumer) accept(response *kmsg.ConsumerGroupHeartbeatResponse, sent time.Time) {
	if response.MemberEpoch < max(c.epoch, 1) {
		c.errorf("its epoch has gone from %d to %d", c.epoch, response.MemberEpoch)
	}
	wasRevoking := len(c.owned.without(c.assigned)) > 0
	if response.Assignment != nil {
		c.assigned = partitionSet{}
		for _, t := range response.Assignment.Topics {
			for _, index := range t.Partitions {
				c.assigned[topicPartition{t.TopicID, index}] = true
			}
		}
	}
	switch {
	case len(c.owned.without(c.assigned)) == 0:
		c.inStep = sent
	case wasRevoking:
	case c.misbehaves(15): // too slow for the rebalance timeout
		c.revokeAt = time.Now().Add(2 * c.group.timeout)
	default:
		c.revokeAt = time.Now().Add(randomDuration(c.random, 0, time.Second))
	}
	c.unanswered, c.confirmed = 0, sent
	if c.lease = sent.Add(c.group.timeout - claimGrace); c.inStep.Add(c.group.timeout).Before(c.lease) {
		c.lease = c.inStep.Add(c.group.timeout)
	}
	previous := c.epoch
	c.own(response.MemberEpoch, c.owned.with(c.assigned))
	if c.epoch > previous {
		c.commitAsZombie(previous, c.released)
		c.released = nil
	}
}

// refused judges an error, gives up all partitions and prepares to join again.
func (c *consumer) refused(response *kmsg.ConsumerGroupHeartbeatResponse) {
	code, message := response.ErrorCode, textOf(response.ErrorMessage)
	removed := code == kerr.UnknownMemberID.Code || code == kerr.GroupIDNotFound.Code
	switch {
	case c.epoch == 0 && code == kerr.UnreleasedInstanceID.Code: // its predecessor's session has not ended
		return
	case c.epoch == 0 || (!removed && code != kerr.FencedMemberEpoch.Code):
		c.errorf("a heartbeat at epoch %d was refused: %v: %s", c.epoch, kerr.ErrorForCode(code), message)
	case removed && c.hasLease():
		c.errorf("it was removed %v before any timeout: %s", time.Until(c.lease), message)
	// The coordinator accepts the previous epoch, so only two lost responses leave a member behind.
	case !removed && (c.unanswered < 2 || strings.Contains(message, "greater")):
		c.errorf("it was fenced after %d lost responses: %s", c.unanswered, message)
	}
	c.notef("is fenced: %s", message)
	epoch, lost := c.epoch, c.owned
	c.assigned, c.released = nil, nil
	c.own(0, nil)
	if removed {
		c.commitAsZombie(epoch, lost)
	}
}

func (c *consumer) leave() bool {
	request := c.request(leaveEpoch)
	if c.instance != nil && c.misbehaves(2) {
		request.MemberEpoch = staticLeaveEpoch
	}
	response, err := exchange[*kmsg.ConsumerGroupHeartbeatResponse](c.conn, request, c.conn.timeout)
	return err == nil && response.ErrorCode == 0
}

func textOf(text *string) string {
	if text == nil {
		return ""
	}
	return *text
}
