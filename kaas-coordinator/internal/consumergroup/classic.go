package consumergroup

import (
	"bytes"
	"cmp"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
	"github.com/kaas-rs/kaas/kaas-coordinator/group"
)

// A member of the classic protocol takes part as a follower whose generation is its member epoch.
// Its JoinGroup reconciles it, its SyncGroup fetches the result, and its Heartbeat tells it when to
// join again. None of them waits for another member.

// Join is a JoinGroup request. r.NewMemberID must be set.
func (m *Machine) Join(env Env, r group.JoinRequest) (group.JoinResult, error) {
	id := cmp.Or(validText(r.MemberID), r.NewMemberID)
	if err := m.checkJoin(id, r); err != nil {
		return group.JoinResult{}, err
	}
	if r.MemberID == "" && r.InstanceID == nil && r.RequireMemberID {
		return group.JoinResult{MemberID: id}, group.ErrMemberIDRequired
	}
	subscription, valid := parseSubscription(r.Protocols[0].Metadata)
	if !valid {
		return group.JoinResult{}, group.ErrInconsistentProtocol
	}
	before, err := m.admitClassic(id, r)
	if err != nil {
		return group.JoinResult{}, err
	}
	replacesConsumer := r.InstanceID != nil && before.Classic == nil && m.members.Rows[id] != nil
	resubscribed, err := m.subscribe(before, updateClassic(before.profile, r, subscription))
	if err != nil {
		return group.JoinResult{}, err
	}
	if resubscribed {
		m.invalidate("member " + id + " changed its subscription")
	}
	m.advance(env)
	m.releaseTopics(env.Topics, id, subscription.owned)
	if m.event.downgrade = replacesConsumer && m.mayDowngrade(); !m.event.downgrade {
		m.assign(env)
	}
	after := m.reconcile(env, id, resubscribed, m.withIDs(env.Topics, subscription.owned))
	after.timeouts.join, after.timeouts.sync = time.Time{}, m.Watch(env.Now.Add(r.RebalanceTimeout))
	m.extendSession(env, after)

	result := group.JoinResult{MemberID: id, Generation: after.Epoch, ProtocolType: ProtocolType, Protocol: after.Classic.Protocols[0].Name}
	if m.event.downgrade {
		result.Protocol = m.classicProtocol()
	}
	return result, nil
}

func (m *Machine) checkJoin(id string, r group.JoinRequest) error {
	if m.config.DisableUpgrade && m.config.DisableDowngrade {
		return group.ErrInconsistentProtocol
	}
	if err := m.checkCapacity(id); err != nil {
		return err
	}
	if r.ProtocolType != ProtocolType || !slices.ContainsFunc(r.Protocols, m.isCommon) {
		return group.ErrInconsistentProtocol
	}
	if sizeOfProtocols(r.Protocols) > maxSubscriptionBytes {
		return group.ErrGroupMaxSize
	}
	return nil
}

// isCommon reports whether all classic members offer a protocol.
func (m *Machine) isCommon(p group.Protocol) bool {
	return m.protocols[validText(p.Name)] == m.classicMembers
}

func (m *Machine) admitClassic(id string, r group.JoinRequest) (member, error) {
	if r.InstanceID != nil && r.MemberID != "" {
		known, err := m.identify(id, r.InstanceID)
		return known.orZero(), err
	}
	if previous := m.instance(r.InstanceID); previous != nil {
		return m.replace(previous, id), nil
	}
	return m.memberOrNew(id), nil
}

// updateClassic returns a profile with what a join says; p itself if nothing is new.
func updateClassic(p *profile, r group.JoinRequest, s classicSubscription) *profile {
	next := profile{
		InstanceID: cmp.Or(validOptional(r.InstanceID), p.InstanceID), RackID: cmp.Or(s.rack, p.RackID),
		ClientID: validText(r.ClientID), ClientHost: validText(r.ClientHost),
		RebalanceTimeout: r.RebalanceTimeout.Milliseconds(), Topics: s.topics, Assignor: p.Assignor,
		Classic: &classicProfile{SessionTimeout: r.SessionTimeout.Milliseconds()},
	}
	offered := make(map[string]bool, len(r.Protocols))
	for _, protocol := range r.Protocols {
		if name := validText(protocol.Name); !offered[name] {
			offered[name] = true
			// The metadata aliases the request's frame.
			next.Classic.Protocols = append(next.Classic.Protocols, group.Protocol{Name: name, Metadata: bytes.Clone(protocol.Metadata)})
		}
	}
	if next.equal(p) {
		return p
	}
	return next.sealed()
}

// withIDs adds the ids to topics that are listed by name, and leaves out those that do not exist.
// The result is never nil.
func (m *Machine) withIDs(snapshot consumer.Topics, named []consumer.TopicPartitions) []consumer.TopicPartitions {
	topics := make([]consumer.TopicPartitions, 0, len(named))
	for _, t := range named {
		var exists bool
		if t.TopicID, exists = m.idOf(snapshot, t.Topic); exists {
			topics = append(topics, t)
		}
	}
	return topics
}

// Sync is a SyncGroup request. It changes nothing that is stored.
func (m *Machine) Sync(env Env, r group.SyncRequest) (group.SyncResult, error) {
	member, err := m.identifyClassic(r.Identity)
	if err != nil {
		return group.SyncResult{}, err
	}
	protocol := member.Classic.Protocols[0]
	if (r.ProtocolType != nil && *r.ProtocolType != ProtocolType) || (r.Protocol != nil && validText(*r.Protocol) != protocol.Name) {
		return group.SyncResult{}, group.ErrInconsistentProtocol
	}
	// An unrevoked member is behind until it has revoked, for which it needs this assignment.
	if member.Epoch < m.header.AssignmentEpoch && member.State != unrevoked {
		m.awaitJoin(env, member)
		return group.SyncResult{}, group.ErrRebalancing
	}
	member.timeouts.sync = time.Time{}
	m.extendSession(env, member)
	assignment := encodeAssignment(protocol.Metadata, m.named(env.Topics, member.Assigned))
	return group.SyncResult{ProtocolType: ProtocolType, Protocol: protocol.Name, Assignment: assignment}, nil
}

// ClassicHeartbeat is a Heartbeat request. It returns whether the member has to join again.
//
// In a group of only classic members it also computes a target that is due: no other request would,
// and the partitions of a member that has left would stay unassigned.
func (m *Machine) ClassicHeartbeat(env Env, who group.Identity) (rejoin bool, err error) {
	member, err := m.identifyClassic(who)
	if err != nil {
		return false, err
	}
	m.extendSession(env, member)
	if m.classicMembers == m.Size() {
		m.advance(env)
		m.assign(env)
		member = m.members.Rows[member.id]
	}
	rejoin = member.Epoch < m.header.AssignmentEpoch || member.State == unrevoked || (member.State == unreleased && m.isTargetFree(member))
	if rejoin {
		m.awaitJoin(env, member)
	}
	return rejoin, nil
}

// Leave is a LeaveGroup request, with one error for each member. It removes members of either
// protocol: administrators use it, too.
func (m *Machine) Leave(env Env, requests []group.LeaveRequest) []error {
	results := make([]error, len(requests))
	var ids []string
	for i, r := range requests {
		if static := m.instance(r.InstanceID); static != nil && r.MemberID == "" {
			r.MemberID = static.id
		}
		var leaving *member
		if leaving, results[i] = m.identify(r.MemberID, r.InstanceID); leaving != nil {
			ids = append(ids, leaving.id)
		}
	}
	m.remove(env, ids, "left")
	return results
}

func (m *Machine) identifyClassic(who group.Identity) (*member, error) {
	member, err := m.identify(who.MemberID, who.InstanceID)
	switch {
	case err != nil:
		return nil, err
	case member.Classic == nil:
		return nil, group.ErrUnknownMember
	case member.Epoch != who.Generation:
		return nil, group.ErrIllegalGeneration
	}
	return member, nil
}

// awaitJoin starts the rebalance timeout of a member that is asked to join again, unless it runs.
func (m *Machine) awaitJoin(env Env, member *member) {
	if member.timeouts.join.IsZero() {
		member.timeouts.join = m.Watch(env.Now.Add(member.rebalanceTimeout()))
	}
}

// isTargetFree reports whether no other member is granted a partition that a member waits for.
func (m *Machine) isTargetFree(member *member) bool {
	return !slices.ContainsFunc(grantsOf(member.target, 0), func(g grant) bool {
		return !member.Assigned.has(g.partition) && m.isGrantedToOther(member, g.partition)
	})
}
