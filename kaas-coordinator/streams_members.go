package coordinator

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
	"github.com/kaas-rs/kaas/kaas-coordinator/group"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/consumergroup"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/streamsgroup"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/topology"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
	"github.com/kaas-rs/kaas/kaas-coordinator/streams"
)

// StreamsHeartbeat is a StreamsGroupHeartbeat request (KIP-1071). A member that joins creates the
// group, or converts an empty classic group. A result with an assignment is returned only when that
// is durable and the slot was still owned here after the request arrived. The caller creates the
// result's MissingTopics.
//
// Errors: those of ConsumerHeartbeat, and streams.ErrInvalidTopology, also when the sources of a
// running group have grown past 100,000 tasks.
func (c *Coordinator) StreamsHeartbeat(ctx context.Context, id string, h streams.Heartbeat) (streams.HeartbeatResult, error) {
	id = normal(id)
	r, err := streamsgroup.Prepare(id, h)
	if err != nil {
		return streams.HeartbeatResult{}, err
	}
	return runHeartbeat(ctx, c, id, func(led *leadership) (streams.HeartbeatResult, bool, error) {
		result, err := led.streamsHeartbeat(id, r)
		return result, result.Assignment != nil, err
	})
}

// streamsHeartbeat needs the lock.
func (l *leadership) streamsHeartbeat(id string, r *streamsgroup.Request) (result streams.HeartbeatResult, err error) {
	switch e, g := l.groups[id], l.streams[id]; {
	case !l.consumers.features().StreamsGroups:
		err = ErrFeatureDisabled
	case l.blocksHeartbeat(id, r.MemberID, r.Epoch):
		err = errBlocked
	case g != nil:
		env := l.streamsEnv(id)
		result, err = g.machine.Heartbeat(env, r)
		if err = g.endEvent(err); err == nil && r.Epoch >= 0 {
			g.confirmTopics(env.Now)
		}
	case r.Epoch == consumer.JoinEpoch && (e == nil || (e.groupType() == group.Classic && e.size() == 0)):
		result, err = l.createStreams(id, r)
	case e == nil && r.Epoch > 0:
		err = consumergroup.Refuse(ErrGroupNotFound, "Streams group %s not found.", id)
	default:
		err = l.notStreamsGroup(id)
	}
	return result, err
}

// createStreams makes a group for a member that joins, in place of a classic group if there is one.
// Nothing changes unless the member is accepted and stored.
func (l *leadership) createStreams(id string, r *streamsgroup.Request) (streams.HeartbeatResult, error) {
	g := l.newStreamsGroup(id, streamsgroup.New(id))
	result, err := g.machine.Heartbeat(l.streamsEnv(id), r)
	var replaced []slot.Record
	if e := l.groups[id]; e != nil {
		replaced = e.tombstones()
	} else {
		result.EndpointEpoch = 0 // as in Kafka; the next response repeats the endpoints
	}
	if err = g.endEvent(err, replaced...); err == nil {
		l.addStreamsGroup(g)
	}
	return result, err
}

// CheckStreamsTopicNames returns streams.ErrInvalidTopology for an oversized topology, an invalid
// topic name, or one of Kafka's internal topics. StreamsHeartbeat checks that too, but Kafka does
// so before it checks the topics' ACLs.
func CheckStreamsTopicNames(t *streams.Topology) error { return topology.CheckNames(t) }

// DescribeStreams is a StreamsGroupDescribe request for one group.
//
// Errors: ErrInvalidGroupID, ErrLoading, ErrNotCoordinator, ErrGroupNotFound (also for a group of
// another type), and ctx's.
func (c *Coordinator) DescribeStreams(ctx context.Context, id string) (streams.Description, error) {
	return inGroupSlot(ctx, c, id, func(led *leadership, id string) (streams.Description, error) {
		if g := led.streams[id]; g != nil {
			return g.machine.Describe(), nil
		}
		return streams.Description{}, led.notStreamsGroup(id)
	})
}

func (l *leadership) notStreamsGroup(id string) error {
	if l.groups[id] == nil {
		return consumergroup.Refuse(ErrGroupNotFound, "Group %s not found.", id)
	}
	return consumergroup.Refuse(ErrGroupNotFound, "Group %s is not a streams group.", id)
}

// NotReadyStreamsGroups lists the groups in that state of the slots that are served here, sorted by
// id. It does not wait for storage, and visits only streams groups.
func (c *Coordinator) NotReadyStreamsGroups() (groups []streams.NotReadyGroup) {
	for _, led := range c.all() {
		if led.enter() != nil {
			continue
		}
		now := time.Now()
		for id, g := range led.streams {
			if status, duration := g.machine.NotReady(now); status != nil {
				groups = append(groups, streams.NotReadyGroup{ID: id, Status: *status, For: duration})
			}
		}
		led.Unlock()
	}
	slices.SortFunc(groups, func(a, b streams.NotReadyGroup) int { return strings.Compare(a.ID, b.ID) })
	return groups
}
