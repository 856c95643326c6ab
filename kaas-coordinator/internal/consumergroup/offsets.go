package consumergroup

import (
	"iter"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
	"github.com/kaas-rs/kaas/kaas-coordinator/group"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/groupstate"
)

// CheckCommit says whether a client may commit offsets of these partitions, given by topic id. An
// older member epoch is accepted for partitions that the member has had since then, so a commit
// does not fail just because it raced with a heartbeat (KIP-1251).
func (m *Machine) CheckCommit(who group.Identity, transactional bool, partitions iter.Seq2[uuid.UUID, int32]) error {
	if groupstate.NeedsNoMember(who, transactional, m.Size()) {
		return nil
	}
	member, err := m.identify(who.MemberID, nil)
	if err != nil || who.Generation == member.Epoch {
		return err
	}
	if who.Generation < member.Epoch && member.grantedSince(who.Generation, partitions) {
		return nil
	}
	return member.staleEpoch()
}

// CheckFetch says whether a member may fetch offsets.
func (m *Machine) CheckFetch(who group.Identity) error {
	member, err := m.identify(who.MemberID, nil)
	if err != nil || who.Generation == member.Epoch {
		return err
	}
	return member.staleEpoch()
}

// UsesEpochs reports whether the id is that of a member of the consumer protocol.
func (m *Machine) UsesEpochs(memberID string) bool {
	member := m.members.Rows[validText(memberID)]
	return member != nil && member.Classic == nil
}

// TopicID returns the id of a subscribed topic, or uuid.Nil.
func (m *Machine) TopicID(name string) uuid.UUID {
	if t := m.topics.Rows[name]; t != nil {
		return t.ID
	}
	return uuid.Nil
}

func (p *progress) grantedSince(epoch int32, partitions iter.Seq2[uuid.UUID, int32]) bool {
	for id, index := range partitions {
		granted, found := p.Assigned.find(partition{id, index})
		if !found {
			granted, found = p.Revoking.find(partition{id, index})
		}
		if !found || granted.epoch > epoch {
			return false
		}
	}
	return true
}

func (p *profile) staleEpoch() error {
	if p.Classic != nil {
		return group.ErrIllegalGeneration
	}
	return consumer.ErrStaleEpoch
}
