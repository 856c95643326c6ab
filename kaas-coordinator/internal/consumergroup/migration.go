package consumergroup

import (
	"errors"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
	"github.com/kaas-rs/kaas/kaas-coordinator/group"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/assignor"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/groupstate"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
)

// Why a classic group cannot be upgraded. Each text completes a sentence for the client.
var (
	errUpgradeDisabled = errors.New("online upgrade is disabled")
	errNotConsumers    = errors.New("the group does not use the consumer embedded protocol")
	errTooManyMembers  = errors.New("the group size exceeds the consumer group maximum size")
	errMalformed       = errors.New("the embedded consumer protocol is malformed")
	errCustomAssignor  = errors.New("an unsupported custom assignor is in use. " +
		"Please refer to the documentation or switch to a default assignor before re-attempting the upgrade")
)

// Upgrade returns the consumer group that continues a classic group with members. The generation
// becomes every epoch, and each member keeps its assignment. The conversion is the start of an
// event that the heartbeat which asked for it completes.
func Upgrade(id string, c Config, s group.Snapshot, state group.State, env Env) (*Machine, error) {
	switch {
	case c.DisableUpgrade:
		return nil, errUpgradeDisabled
	case s.ProtocolType != ProtocolType:
		return nil, errNotConsumers
	case len(s.Members) > c.MaxSize:
		return nil, errTooManyMembers
	}
	m := New(id, c)
	m.header.Epoch = max(s.Generation, firstEpoch)
	m.header.AssignmentEpoch = m.header.Epoch
	owned := make([]grants, len(s.Members))
	for i, classic := range s.Members {
		var err error
		if owned[i], err = m.adopt(env, &s, classic); err != nil {
			return nil, err
		}
	}
	for i, classic := range s.Members {
		m.adoptRevocations(validText(classic.MemberID), owned[i])
	}
	m.refreshTopics(env.Topics)
	m.event = event{}
	if state != group.Stable || !m.isFullyAssigned() {
		m.invalidate("the classic group was rebalancing")
	}
	return m, nil
}

// adopt adds a member of a classic group, and returns what it owned when it last joined.
func (m *Machine) adopt(env Env, s *group.Snapshot, classic group.MemberSnapshot) (grants, error) {
	assigned, userData, valid := parseAssignment(classic.Assignment)
	subscription, readable := parseSubscription(metadataOf(classic.Protocols, s.Protocol))
	switch {
	case valid && len(userData) > 0:
		return nil, errCustomAssignor
	case !valid || !readable:
		return nil, errMalformed
	}
	adopted := newMember(validText(classic.MemberID))
	adopted.profile = updateClassic(adopted.profile, group.JoinRequest{
		InstanceID: classic.InstanceID, ClientID: classic.ClientID, ClientHost: classic.ClientHost, Protocols: classic.Protocols,
		SessionTimeout:   time.Duration(classic.SessionTimeout) * time.Millisecond,
		RebalanceTimeout: time.Duration(classic.RebalanceTimeout) * time.Millisecond,
	}, subscription)
	adopted.progress = &progress{
		State: stable, Epoch: s.Generation, PreviousEpoch: s.Generation, Assigned: existingGrants(env.Topics, assigned, s.Generation),
	}
	// A partition that the catalog lacks may be deleted, or the catalog may be behind.
	if unknown := topicsWith(slices.Concat(assigned, subscription.owned), func(topic string, index int32) bool {
		_, partitions, exists := env.Topics.Lookup(topic)
		return !exists || index >= partitions
	}); len(unknown) > 0 {
		adopted.State, adopted.RevokingTopics = unrevoked, unknown
	}
	adopted.target = assignor.Assignment{}
	for _, t := range adopted.Assigned.byTopic() {
		adopted.target[t.TopicID] = t.Partitions
	}
	m.members.Put(adopted.id, &adopted)
	m.extendSession(env, &adopted)
	return existingGrants(env.Topics, subscription.owned, s.Generation), nil
}

// adoptRevocations keeps the partitions that a member owned and that are assigned to no member. In
// a cooperative rebalance it may consume them until it joins again.
func (m *Machine) adoptRevocations(id string, owned grants) {
	revoking, _ := owned.split(func(p partition) bool { return m.grantees[p] == 0 })
	if len(revoking) == 0 {
		return
	}
	adopted := *m.members.Rows[id]
	p := *adopted.progress
	p.State, p.Revoking = unrevoked, revoking
	adopted.progress = &p
	m.members.Put(id, &adopted)
}

// releaseTopics ends a member's progress.RevokingTopics once it owns nothing of them beyond its
// assignment.
func (m *Machine) releaseTopics(snapshot consumer.Topics, id string, owned []consumer.TopicPartitions) {
	released := *m.members.Rows[id]
	if len(released.RevokingTopics) == 0 {
		return
	}
	p := *released.progress
	p.RevokingTopics = topicsWith(owned, func(topic string, index int32) bool {
		topicID, _ := m.idOf(snapshot, topic)
		return contains(released.RevokingTopics, topic) && !p.Assigned.has(partition{topicID, index})
	})
	if !p.equal(released.progress) {
		released.progress = &p
		m.members.Put(id, &released)
	}
}

// topicsWith returns the sorted names of the topics that have a partition which passes the test.
func topicsWith(named []consumer.TopicPartitions, test func(topic string, index int32) bool) []string {
	var names []string
	for _, t := range named {
		if slices.ContainsFunc(t.Partitions, func(index int32) bool { return test(t.Topic, index) }) {
			names = append(names, t.Topic)
		}
	}
	return validNames(names)
}

// isFullyAssigned reports whether the targets have as many partitions as the topics.
func (m *Machine) isFullyAssigned() bool {
	missing := m.partitions
	for _, member := range m.members.Rows {
		missing -= len(member.Assigned)
	}
	return missing == 0
}

func existingGrants(snapshot consumer.Topics, named []consumer.TopicPartitions, epoch int32) grants {
	var all grants
	for _, t := range named {
		id, partitions, _ := snapshot.Lookup(t.Topic)
		for _, index := range t.Partitions {
			if index >= 0 && index < partitions {
				all = append(all, grant{partition{id, index}, epoch})
			}
		}
	}
	return all.sorted()
}

// metadataOf returns the metadata of the named protocol. A member that joined a rebalancing group
// may not offer it, and the first protocol stands in.
func metadataOf(protocols []group.Protocol, name string) []byte {
	if len(protocols) == 0 {
		return nil
	}
	return protocols[max(slices.IndexFunc(protocols, func(p group.Protocol) bool { return p.Name == name }), 0)].Metadata
}

func (m *Machine) mayDowngrade() bool {
	return !m.config.DisableDowngrade && m.Size() > 0 && m.classicMembers == m.Size() && m.Size() <= m.config.MaxClassicSize
}

// WantsDowngrade reports whether the current event has left only classic members. The caller then
// stores Downgrade in place of Changes.
func (m *Machine) WantsDowngrade() bool { return m.event.downgrade }

// Departed is the id of a placeholder in a downgraded group that has to rebalance. A classic
// group's record cannot say so. The placeholder leaves whenever the record is restored.
const Departed = "departed-member"

// Downgrade returns the classic group that continues this one, which must have only classic members
// or none. If it has to rebalance, its last member is Departed.
func (m *Machine) Downgrade(env Env) group.Snapshot {
	s := group.Snapshot{Version: slot.Version, ProtocolType: ProtocolType, Since: m.header.EmptySince}
	if m.Size() == 0 {
		return s
	}
	s.Generation, s.Protocol, s.Since = m.header.Epoch, m.classicProtocol(), env.Wall.UnixMilli()
	for _, id := range m.members.Names() {
		member := m.members.Rows[id]
		s.Members = append(s.Members, group.MemberSnapshot{
			MemberID: id, InstanceID: member.InstanceID, ClientID: member.ClientID, ClientHost: member.ClientHost,
			SessionTimeout: member.Classic.SessionTimeout, RebalanceTimeout: member.RebalanceTimeout, Protocols: member.Classic.Protocols,
			Assignment: encodeAssignment(metadataOf(member.Classic.Protocols, s.Protocol), m.named(env.Topics, member.Assigned)),
		})
	}
	first := s.Members[0]
	s.Leader = first.MemberID
	if m.event.reason == "" && m.State() == group.Stable {
		return s
	}
	if m.members.Rows[Departed] == nil {
		s.Members = append(s.Members, group.MemberSnapshot{MemberID: Departed, SessionTimeout: first.SessionTimeout, Protocols: first.Protocols})
	}
	return s
}

// classicProtocol is the protocol that most members prefer among those that all offer.
func (m *Machine) classicProtocol() string {
	votes, chosen := groupstate.Counts[string]{}, ""
	for _, id := range m.members.Names() {
		protocols := m.members.Rows[id].Classic.Protocols
		name := protocols[max(slices.IndexFunc(protocols, m.isCommon), 0)].Name
		if votes[name]++; votes[name] > votes[chosen] {
			chosen = name
		}
	}
	return chosen
}
