package main

import (
	"context"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// leaveEpoch is the member epoch of a heartbeat that leaves the group.
const leaveEpoch = -1

// member is a consumer that only sends heartbeats, over a connection of its own. Like the Java
// client it sends a field only when it has changed, and acknowledges an assignment at once.
type member struct {
	id     string
	topics []string
	wire   *wire
	owners *ownership
	leave  chan struct{} // closed to make it leave

	epoch    int32
	interval time.Duration
	// unacknowledged is the assignment that the next heartbeat reports, or nil.
	unacknowledged []kmsg.ConsumerGroupHeartbeatRequestTopic
}

// run joins at the given time. Its heartbeats keep their phase however long an answer takes, so
// that a slow moment does not bunch up the members for the rest of the work.
func (m *member) run(ctx context.Context, next time.Time) error {
	m.interval = heartbeatInterval
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-m.leave:
			m.owners.remove(m.id)
			m.epoch = leaveEpoch
			_, err := m.send()
			return err
		case <-time.After(time.Until(next)):
		}
		err := m.heartbeat()
		for err == nil && m.unacknowledged != nil {
			err = m.heartbeat()
		}
		if err != nil && !kerr.IsRetriable(err) {
			return err
		}
		next = next.Add(time.Since(next).Truncate(m.interval) + m.interval)
	}
}

func (m *member) heartbeat() error {
	began := time.Now()
	response, err := m.send()
	if err != nil {
		return err
	}
	m.owners.addLatency(time.Since(began))
	if m.interval = time.Duration(response.HeartbeatIntervalMillis) * time.Millisecond; m.interval != heartbeatInterval {
		return fmt.Errorf("the broker's heartbeat interval is %v, not %v", m.interval, heartbeatInterval)
	}
	m.epoch, m.unacknowledged = response.MemberEpoch, nil
	if response.Assignment != nil {
		if err := m.adopt(response.Assignment); err != nil {
			return err
		}
	}
	if m.unacknowledged == nil {
		m.owners.acknowledge(m.id, m.epoch)
	}
	return nil
}

func (m *member) adopt(assignment *kmsg.ConsumerGroupHeartbeatResponseAssignment) error {
	partitions := map[topicPartition]bool{}
	topics := []kmsg.ConsumerGroupHeartbeatRequestTopic{}
	for _, t := range assignment.Topics {
		topics = append(topics, kmsg.ConsumerGroupHeartbeatRequestTopic{TopicID: t.TopicID, Partitions: t.Partitions})
		for _, p := range t.Partitions {
			partitions[topicPartition{t.TopicID, p}] = true
		}
	}
	changed, err := m.owners.assign(m.id, partitions)
	if changed {
		m.unacknowledged = topics
	}
	return err
}

func (m *member) send() (*kmsg.ConsumerGroupHeartbeatResponse, error) {
	request := kmsg.NewPtrConsumerGroupHeartbeatRequest()
	request.Version = heartbeatVersion
	request.Group, request.MemberID, request.MemberEpoch, request.Topics = settlingGroup, m.id, m.epoch, m.unacknowledged
	if m.epoch == 0 {
		request.RebalanceTimeoutMillis = int32(settleTimeout.Milliseconds())
		request.SubscribedTopicNames, request.ServerAssignor = m.topics, new("uniform")
		request.Topics = []kmsg.ConsumerGroupHeartbeatRequestTopic{}
	}
	answer, err := m.wire.ask(request)
	if err != nil {
		return nil, err
	}
	response := answer.(*kmsg.ConsumerGroupHeartbeatResponse)
	return response, kerr.ErrorForCode(response.ErrorCode)
}
