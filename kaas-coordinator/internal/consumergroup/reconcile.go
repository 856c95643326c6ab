package consumergroup

import (
	"slices"

	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
)

// reconcile moves a member one step towards its target and returns it. owned is what the member
// says that it consumes; nil if it does not say.
func (m *Machine) reconcile(env Env, id string, resubscribed bool, owned []consumer.TopicPartitions) *member {
	current := m.members.Rows[id]
	var next *progress
	// A downgrade computes no new target: the classic group rebalances instead.
	obsolete := m.event.downgrade && m.header.AssignmentEpoch != m.header.Epoch
	switch waits := obsolete || current.mayOwnRevoked(owned); {
	case !waits && !current.isReconciled(m.header.AssignmentEpoch):
		next = m.approachTarget(current, owned)
	case resubscribed:
		next = m.revokeUnsubscribed(current, owned)
	}
	if next == nil || next.equal(current.progress) {
		return current
	}
	if next.State == unrevoked && current.Classic == nil {
		next.revokeBy = m.Watch(env.Now.Add(current.rebalanceTimeout()))
	}
	moved := *current
	moved.progress = next
	m.members.Put(id, &moved)
	return &moved
}

// mayOwnRevoked reports whether a member has yet to confirm a revocation.
func (m *member) mayOwnRevoked(owned []consumer.TopicPartitions) bool {
	return m.State == unrevoked && (m.Revoking.mayBeOwned(owned) || (m.Classic != nil && len(m.RevokingTopics) > 0))
}

// approachTarget first revokes what is not in the target, at the member's old epoch. Only then does
// the member reach the assignment epoch, with the partitions of the target that are free.
func (m *Machine) approachTarget(member *member, owned []consumer.TopicPartitions) *progress {
	epoch := m.header.AssignmentEpoch
	// Most members keep their partitions in a rebalance.
	if member.Assigned.equalTarget(member.target, m.subscriptionOf(member)) {
		return &progress{State: stable, Epoch: epoch, PreviousEpoch: member.Epoch, Assigned: member.Assigned}
	}
	// The target may be older than the subscription.
	target, _ := grantsOf(member.target, epoch).split(m.subscriptionOf(member))
	kept, revoked := member.Assigned.split(target.has)
	if len(revoked) > 0 && revoked.mayBeOwned(owned) {
		return &progress{State: unrevoked, Epoch: member.Epoch, PreviousEpoch: member.Epoch, Assigned: kept, Revoking: revoked}
	}
	next := &progress{State: stable, Epoch: epoch, PreviousEpoch: member.Epoch}
	for _, wanted := range target {
		if granted, found := kept.find(wanted.partition); found {
			next.Assigned = append(next.Assigned, granted)
		} else if m.isGrantedToOther(member, wanted.partition) {
			next.State = unreleased
		} else {
			next.Assigned = append(next.Assigned, wanted)
		}
	}
	return next
}

// revokeUnsubscribed takes away the topics that a member no longer subscribes to, without waiting
// for the next target. It returns nil if there are none.
func (m *Machine) revokeUnsubscribed(member *member, owned []consumer.TopicPartitions) *progress {
	kept, revoked := member.Assigned.split(m.subscriptionOf(member))
	if len(revoked) == 0 {
		return nil
	}
	next := &progress{
		State: member.State, Epoch: member.Epoch, PreviousEpoch: member.Epoch,
		Assigned: kept, Revoking: member.Revoking, RevokingTopics: member.RevokingTopics,
	}
	if revoking := slices.Concat(member.Revoking, revoked).sorted(); revoking.mayBeOwned(owned) {
		next.State, next.Revoking = unrevoked, revoking
	}
	return next
}

// isGrantedToOther is for a partition that is not assigned to the member.
func (m *Machine) isGrantedToOther(member *member, p partition) bool {
	grantees := m.grantees[p]
	if member.Revoking.has(p) {
		grantees--
	}
	return grantees > 0 || m.revokingTopics[m.topicNames[p.topic]] > 0
}

// subscriptionOf returns a test for the partitions that a member subscribes to.
func (m *Machine) subscriptionOf(member *member) func(partition) bool {
	matched := m.matched(member.profile)
	return func(p partition) bool {
		name, exists := m.topicNames[p.topic]
		return exists && (contains(member.Topics, name) || contains(matched, name))
	}
}

func contains(sorted []string, name string) bool {
	_, found := slices.BinarySearch(sorted, name)
	return found
}
