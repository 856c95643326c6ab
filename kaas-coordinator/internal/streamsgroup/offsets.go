package streamsgroup

import (
	"iter"

	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
	"github.com/kaas-rs/kaas/kaas-coordinator/group"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/groupstate"
)

// CheckCommit says whether a client may commit offsets of these partitions. An older member epoch
// is accepted for tasks that have been active on the member since then, so a transaction does not
// fail just because it raced with a heartbeat.
func (m *Machine) CheckCommit(who group.Identity, transactional bool, partitions iter.Seq2[string, int32]) error {
	if groupstate.NeedsNoMember(who, transactional, m.Size()) {
		return nil
	}
	member, err := m.identify(who.MemberID, nil)
	if err != nil || who.Generation == member.Epoch {
		return err
	}
	if who.Generation > member.Epoch {
		return consumer.ErrStaleEpoch
	}
	for topic, partition := range partitions {
		readers := m.layout.readers[topic]
		if len(readers) == 0 {
			return consumer.ErrStaleEpoch
		}
		// Kafka Streams lets only one subtopology consume a topic.
		if granted, found := member.findGrant(task{readers[0], partition}); !found || !granted.isActive() || granted.epoch > who.Generation {
			return consumer.ErrStaleEpoch
		}
	}
	return nil
}

// CheckFetch says whether a member may fetch offsets.
func (m *Machine) CheckFetch(who group.Identity) error {
	member, err := m.identify(who.MemberID, nil)
	if err != nil || who.Generation == member.Epoch {
		return err
	}
	return consumer.ErrStaleEpoch
}

// UsesEpochs reports whether the id is that of a member.
func (m *Machine) UsesEpochs(memberID string) bool { return m.members.Rows[validText(memberID)] != nil }

// Subscribes reports whether the group has members, and its topology consumes the topic.
func (m *Machine) Subscribes(topic string) bool {
	return m.Size() > 0 && len(m.layout.readers[topic]) > 0
}

// Subscribed returns the topics for which Subscribes is true. The caller must not change them.
func (m *Machine) Subscribed() []string {
	if m.Size() == 0 {
		return nil
	}
	return m.layout.inputs
}
