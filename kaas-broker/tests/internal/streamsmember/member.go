// Package streamsmember plays the members of a streams group (KIP-1071), for which franz-go has no
// client. They process no records, and send a heartbeat only on demand.
package streamsmember

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Topology is what a member sends when it joins.
type Topology = kmsg.StreamsGroupHeartbeatRequestTopology

// Stateful returns one subtopology that reads a topic into a store.
func Stateful(source, changelog string) *Topology {
	return &Topology{Subtopologies: []kmsg.StreamsGroupHeartbeatRequestTopologySubtopology{{
		SubtopologyID: "0", SourceTopics: []string{source},
		StateChangelogTopics: []kmsg.TopicInfo{{Topic: changelog, Configs: []kmsg.TopicInfoConfig{{Key: "cleanup.policy", Value: "compact"}}}},
	}}}
}

// Send takes a request to the group's coordinator.
type Send func(kmsg.Request) (kmsg.Response, error)

// Via looks up the coordinator for each request, because franz-go does not route these.
func Via(ctx context.Context, client *kgo.Client, group string) Send {
	return func(request kmsg.Request) (kmsg.Response, error) {
		found, err := (&kmsg.FindCoordinatorRequest{CoordinatorKeys: []string{group}}).RequestWith(ctx, client)
		if err != nil {
			return nil, err
		}
		if err := kerr.ErrorForCode(found.Coordinators[0].ErrorCode); err != nil {
			return nil, err
		}
		return client.Broker(int(found.Coordinators[0].NodeID)).Request(ctx, request)
	}
}

// Member is one thread of a process. It takes and gives up tasks as soon as it is told to.
type Member struct {
	Group, ID, Process string
	Topology           *Topology

	Epoch           int32 // 0 until it has joined
	Active, Standby []kmsg.TaskIDs
	Status          []kmsg.StreamsGroupHeartbeatResponseStatus
	// Acknowledged is false while the next heartbeat has to report the tasks.
	Acknowledged bool
}

// Heartbeat joins the group, or stays in it. A member that was removed or fenced returns that
// error, and joins again with its next heartbeat.
func (m *Member) Heartbeat(send Send) error {
	request := m.request(m.Epoch)
	if m.Epoch == 0 {
		request.Topology, request.ProcessID, request.RebalanceTimeoutMillis = m.Topology, &m.Process, math.MaxInt32
	}
	if !m.Acknowledged {
		request.ActiveTasks = append([]kmsg.TaskIDs{}, m.Active...)
		request.StandbyTasks = append([]kmsg.TaskIDs{}, m.Standby...)
		request.WarmupTasks = []kmsg.TaskIDs{}
	}
	response, err := heartbeat(send, request)
	if errors.Is(err, kerr.UnknownMemberID) || errors.Is(err, kerr.FencedMemberEpoch) {
		m.reset()
	}
	if m.Acknowledged = err == nil && response.ActiveTasks == nil; err != nil {
		return err
	}
	if m.Epoch, m.Status = response.MemberEpoch, response.Status; response.ActiveTasks != nil {
		m.Active, m.Standby = response.ActiveTasks, response.StandbyTasks
	}
	return nil
}

// Leave gives up all tasks, and leaves the group.
func (m *Member) Leave(send Send) error {
	m.reset()
	_, err := heartbeat(send, m.request(-1))
	return err
}

func (m *Member) reset() { m.Epoch, m.Active, m.Standby, m.Acknowledged = 0, nil, nil, false }

func (m *Member) request(epoch int32) *kmsg.StreamsGroupHeartbeatRequest {
	return &kmsg.StreamsGroupHeartbeatRequest{Version: 1, Group: m.Group, MemberID: m.ID, MemberEpoch: epoch, RebalanceTimeoutMillis: -1}
}

func heartbeat(send Send, request *kmsg.StreamsGroupHeartbeatRequest) (*kmsg.StreamsGroupHeartbeatResponse, error) {
	untyped, err := send(request)
	if err != nil {
		return nil, err
	}
	response := untyped.(*kmsg.StreamsGroupHeartbeatResponse)
	if err := kerr.ErrorForCode(response.ErrorCode); err != nil {
		return nil, fmt.Errorf("heartbeat of %s: %w: %s", request.MemberID, err, *cmp.Or(response.ErrorMessage, new("")))
	}
	return response, nil
}
