package session

import (
	"encoding/base64"
	"fmt"
	"slices"

	"github.com/google/uuid"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	controllerv1 "github.com/kaas-rs/kaas/kaas-controller/internal/proto/kaas/controller/v1"
)

// encodeAssignment writes all of an assignment.
func encodeAssignment(a *assignment.Assignment) *controllerv1.Assignment {
	return &controllerv1.Assignment{
		Version:    encodeVersion(a.Version),
		Controller: a.Controller,
		Policy:     encodeVersion(a.Policy),
		Brokers:    mapAll(a.Brokers, encodeBroker),
		Slots:      mapAll(a.Slots, encodePartition),
		Topics:     mapAll(a.Topics(), encodeTopic),
	}
}

func decodeAssignment(m *controllerv1.Assignment) (*assignment.Assignment, error) {
	topics, err := decodeTopics(m.GetTopics())
	if err != nil {
		return nil, err
	}
	return assignment.With(assignment.Assignment{
		Version:    decodeVersion(m.GetVersion()),
		Controller: m.GetController(),
		Policy:     decodeVersion(m.GetPolicy()),
		Brokers:    mapAll(m.GetBrokers(), decodeBroker),
		Slots:      mapAll(m.GetSlots(), decodePartition),
	}, topics), nil
}

// encodeChange encodes the difference between an assignment and a later one.
func encodeChange(from, to *assignment.Assignment) *controllerv1.Change {
	change := &controllerv1.Change{Version: encodeVersion(to.Version), Controller: to.Controller, Policy: encodeVersion(to.Policy)}
	if !slices.EqualFunc(from.Brokers, to.Brokers, sameBroker) {
		change.Brokers = &controllerv1.Brokers{Brokers: mapAll(to.Brokers, encodeBroker)}
	}
	if !slices.Equal(from.Slots, to.Slots) {
		change.Slots = &controllerv1.Slots{Slots: mapAll(to.Slots, encodePartition)}
	}
	for before, after := range to.Changes(from) {
		if after != nil {
			change.Topics = append(change.Topics, encodeTopic(after))
		} else {
			change.Removed = append(change.Removed, encodeID(before.ID))
		}
	}
	return change
}

func decodeChange(from *assignment.Assignment, m *controllerv1.Change) (*assignment.Assignment, error) {
	changed, err := decodeTopics(m.GetTopics())
	if err != nil {
		return nil, err
	}
	removed := make([]uuid.UUID, len(m.GetRemoved()))
	for i, text := range m.GetRemoved() {
		if removed[i], err = decodeID(text); err != nil {
			return nil, err
		}
	}
	next := *from.Edit(func(d *assignment.Draft) {
		for _, id := range removed {
			d.Remove(id)
		}
		for _, t := range changed {
			d.Put(t)
		}
	})
	next.Version = decodeVersion(m.GetVersion())
	next.Controller = m.GetController()
	next.Policy = decodeVersion(m.GetPolicy())
	if m.GetBrokers() != nil {
		next.Brokers = mapAll(m.GetBrokers().GetBrokers(), decodeBroker)
	}
	if m.GetSlots() != nil {
		next.Slots = mapAll(m.GetSlots().GetSlots(), decodePartition)
	}
	return &next, nil
}

func sameBroker(a, b assignment.Broker) bool {
	return a.ID == b.ID && a.Incarnation == b.Incarnation && a.State == b.State && a.Rack == b.Rack &&
		a.Peer == b.Peer && a.Standby == b.Standby && slices.Equal(a.Listeners, b.Listeners)
}

func encodeVersion(v assignment.Version) *controllerv1.Version {
	return &controllerv1.Version{Epoch: v.Epoch, Generation: v.Generation}
}

func decodeVersion(m *controllerv1.Version) assignment.Version {
	return assignment.Version{Epoch: m.GetEpoch(), Generation: m.GetGeneration()}
}

func encodeBroker(b assignment.Broker) *controllerv1.Broker {
	return &controllerv1.Broker{
		Id: b.ID, Incarnation: b.Incarnation, State: string(b.State), Rack: b.Rack, Peer: b.Peer,
		Listeners: mapAll(b.Listeners, encodeEndpoint), Standby: string(b.Standby),
	}
}

func decodeBroker(m *controllerv1.Broker) assignment.Broker {
	return assignment.Broker{
		ID: m.GetId(), Incarnation: m.GetIncarnation(), State: assignment.BrokerState(m.GetState()), Rack: m.GetRack(),
		Peer: m.GetPeer(), Listeners: mapAll(m.GetListeners(), decodeEndpoint), Standby: assignment.Standby(m.GetStandby()),
	}
}

func encodeEndpoint(e assignment.Endpoint) *controllerv1.Endpoint {
	return &controllerv1.Endpoint{Name: e.Name, Host: e.Host, Port: e.Port}
}

func decodeEndpoint(m *controllerv1.Endpoint) assignment.Endpoint {
	return assignment.Endpoint{Name: m.GetName(), Host: m.GetHost(), Port: m.GetPort()}
}

func encodePartition(p assignment.Partition) *controllerv1.Partition {
	m := &controllerv1.Partition{
		Volume: p.Volume, Copy: p.Copy, Target: p.Target, Assigned: p.Assigned, Leader: p.Leader, Epoch: p.Epoch,
	}
	if p.Load != 0 {
		m.Load = new(p.Load)
	}
	return m
}

func decodePartition(m *controllerv1.Partition) assignment.Partition {
	return assignment.Partition{
		Volume: m.GetVolume(), Copy: m.GetCopy(), Target: m.GetTarget(),
		Assigned: m.GetAssigned(), Leader: m.GetLeader(), Epoch: m.GetEpoch(), Load: m.GetLoad(),
	}
}

func encodeTopic(t *assignment.Topic) *controllerv1.Topic {
	m := &controllerv1.Topic{
		Name: t.Name, Id: encodeID(t.ID), State: string(t.State), Config: t.Config, Request: t.Request,
		Partitions: mapAll(t.Partitions, encodePartition), ReplicationFactor: t.ReplicationFactor,
		Replicas: mapValues(t.Replicas, func(nodes []int32) *controllerv1.Replicas { return &controllerv1.Replicas{Nodes: nodes} }),
	}
	if !t.Cleared.IsZero() {
		m.Cleared = timestamppb.New(t.Cleared)
	}
	if t.Mirror != (assignment.Mirror{}) {
		m.Mirror = &controllerv1.Mirror{Name: t.Mirror.Name, State: string(t.Mirror.State), SourceId: encodeID(t.Mirror.SourceID)}
	}
	return m
}

func decodeTopic(m *controllerv1.Topic) (*assignment.Topic, error) {
	id, err := decodeID(m.GetId())
	if err != nil {
		return nil, err
	}
	t := &assignment.Topic{
		Name: m.GetName(), ID: id, State: assignment.TopicState(m.GetState()), Config: m.GetConfig(), Request: m.GetRequest(),
		Partitions: mapAll(m.GetPartitions(), decodePartition), ReplicationFactor: m.GetReplicationFactor(),
		Replicas: mapValues(m.GetReplicas(), (*controllerv1.Replicas).GetNodes),
	}
	if m.GetCleared() != nil {
		t.Cleared = m.GetCleared().AsTime()
	}
	if mirror := m.GetMirror(); mirror != nil {
		source, err := decodeID(mirror.GetSourceId())
		if err != nil {
			return nil, err
		}
		t.Mirror = assignment.Mirror{Name: mirror.GetName(), State: assignment.MirrorState(mirror.GetState()), SourceID: source}
	}
	return t, nil
}

func decodeTopics(all []*controllerv1.Topic) ([]*assignment.Topic, error) {
	topics := make([]*assignment.Topic, 0, len(all))
	for _, m := range all {
		t, err := decodeTopic(m)
		if err != nil {
			return nil, err
		}
		topics = append(topics, t)
	}
	return topics, nil
}

// encodeID writes a topic's id as Kafka's Uuid.toString does.
func encodeID(id uuid.UUID) string { return base64.RawURLEncoding.EncodeToString(id[:]) }

func decodeID(text string) (uuid.UUID, error) {
	raw, err := base64.RawURLEncoding.DecodeString(text)
	if err != nil || len(raw) != len(uuid.UUID{}) {
		return uuid.Nil, fmt.Errorf("%w: %q is no topic id", errMessage, text)
	}
	return uuid.UUID(raw), nil
}

func mapAll[From, To any](all []From, convert func(From) To) []To {
	if len(all) == 0 {
		return nil
	}
	converted := make([]To, len(all))
	for i, one := range all {
		converted[i] = convert(one)
	}
	return converted
}

func mapValues[From, To any](all map[int32]From, convert func(From) To) map[int32]To {
	if len(all) == 0 {
		return nil
	}
	converted := make(map[int32]To, len(all))
	for key, one := range all {
		converted[key] = convert(one)
	}
	return converted
}
