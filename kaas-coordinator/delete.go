package coordinator

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-coordinator/group"
	"github.com/kaas-rs/kaas/kaas-coordinator/offset"
	"github.com/kaas-rs/kaas/kaas-coordinator/share"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
)

// Delete is a DeleteGroups request for one group: it goes with all of its offsets, those of open
// transactions included.
//
// Errors: ErrLoading, ErrNotCoordinator, ErrGroupNotFound, ErrNonEmptyGroup, and ctx's.
func (c *Coordinator) Delete(ctx context.Context, id string) error {
	id = normal(id)
	var refusal error
	if err := c.runAndAwaitCertain(ctx, id, func(led *leadership) { refusal = led.delete(id) }); err != nil {
		return err
	}
	return refusal
}

func (l *leadership) delete(id string) error {
	e := l.groups[id]
	switch {
	case e == nil:
		return ErrGroupNotFound
	case e.state() != group.Empty:
		return ErrNonEmptyGroup
	}
	// Ids that were handed out to members that did not join are no members.
	return l.removeAll(id, e)
}

// removeAll removes a group with its offsets.
func (l *leadership) removeAll(id string, e *entry) error {
	if g := l.shareGroup(id); g != nil {
		if err := g.removeStates(func(share.Partition) bool { return true }); err != nil {
			return err
		}
	}
	if err := l.removeOffsets(id, e, offset.Targets(e.offsets.All(), uuid.Nil), e.tombstones()...); err != nil {
		return err
	}
	if e.groupType() != group.Share {
		l.noteChange(slot.Key{Kind: slot.KindGroup, ID: id})
	}
	e.close(group.ErrNotAvailable)
	e.blocks.wakeFetches()
	delete(l.groups, id)
	l.groupIDBytes -= int64(len(id))
	return nil
}

// removeOffsets removes some of a group's offsets, as many in one batch as it may hold, and more
// records with the last of them. The caller holds the lock.
func (l *leadership) removeOffsets(id string, e *entry, targets []offset.Target, more ...slot.Record) error {
	most := max(slot.PieceBytes/(usualValue+len(id)), 1)
	for {
		piece := targets[:min(most, len(targets))]
		targets = targets[len(piece):]
		records := e.offsets.TargetRemoval(id, piece)
		if len(targets) == 0 {
			records = append(records, more...)
		}
		if _, err := l.appendOffsets(records); err != nil {
			return appendError(err)
		}
		e.offsets.ForgetTargets(piece)
		if len(targets) == 0 {
			return nil
		}
	}
}

// DeleteOffsets is an OffsetDelete request. The results are one error for each partition: nil, also
// where there was no offset, or ErrSubscribed where members may consume the topic. When the last
// offset of a classic group without members goes, the group goes too. Offsets of deleted topics of
// the same name stay.
//
// Errors: ErrInvalidGroupID, ErrLoading, ErrNotCoordinator, ErrGroupNotFound, ErrNonEmptyGroup for
// groups of other types than consumer, and ctx's.
func (c *Coordinator) DeleteOffsets(ctx context.Context, id string, partitions []offset.Partition) ([]error, error) {
	id, err := groupID(id)
	if err != nil {
		return nil, err
	}
	var results []error
	var refusal error
	err = c.runAndAwaitCertain(ctx, id, func(led *leadership) { results, refusal = c.deleteOffsets(led, id, partitions) })
	if err != nil {
		return nil, err
	}
	return results, refusal
}

func (c *Coordinator) deleteOffsets(led *leadership, id string, partitions []offset.Partition) ([]error, error) {
	e := led.groups[id]
	if e == nil || e.groupType() == group.Share {
		return nil, ErrGroupNotFound
	}
	results := make([]error, len(partitions))
	var known []offset.Target
	seen := make(map[offset.Partition]bool, len(partitions))
	for i, at := range partitions {
		results[i] = e.mayDelete(at.Topic)
		if results[i] == ErrNonEmptyGroup { //nolint:errorlint // our own result, never wrapped
			return nil, ErrNonEmptyGroup
		}
		if results[i] == nil && !seen[at] && e.offsets.Has(at) {
			topicID, _ := c.topicID(at.Topic)
			known = append(known, offset.Target{Partition: at, TopicID: topicID})
		}
		seen[at] = true
	}
	return results, led.remove(id, e, known)
}

// DeleteTopic removes the offsets of a topic that was deleted from all groups of all slots,
// wherever they are led, so that a topic of the same name begins without any. It returns nil when
// that is durable in every slot. Repeating it does no harm. An empty name stands for a copy that
// never became a topic: see SeedOffsets.
func (c *Coordinator) DeleteTopic(ctx context.Context, topic string, id uuid.UUID) error {
	var errs []error
	var elsewhere []int
	for number := range c.seats {
		err := c.forgetTopic(ctx, number, topic, id)
		if c.isElsewhere(err) {
			elsewhere = append(elsewhere, number)
		} else {
			errs = append(errs, err)
		}
	}
	if len(elsewhere) > 0 {
		errs = append(errs, c.options.Peers.ForgetTopic(ctx, elsewhere, topic, id))
	}
	return errors.Join(errs...)
}

// ForgetTopic is DeleteTopic for a peer: in slots that are served here.
func (c *Coordinator) ForgetTopic(ctx context.Context, numbers []int, topic string, id uuid.UUID) error {
	errs := make([]error, len(numbers))
	for i, number := range numbers {
		errs[i] = c.forgetTopic(ctx, number, topic, id)
	}
	return errors.Join(errs...)
}

// forgetTopic rests on a check of the claim, also where it finds nothing: a leader that was
// replaced does not know what its successor has.
func (c *Coordinator) forgetTopic(ctx context.Context, number int, topic string, id uuid.UUID) error {
	arrived := time.Now()
	led, err := c.findSlot(number)
	if err != nil {
		return fmt.Errorf("coordinator partition %d: %w", number, err)
	}
	var failure error
	if err := led.runAndAwaitCertain(ctx, arrived, func() { failure = led.deleteTopic(topic, id) }); err != nil {
		return fmt.Errorf("coordinator partition %d: %w", number, err)
	}
	return failure
}

// deleteTopic removes the offsets of a topic. The caller holds the lock.
func (l *leadership) deleteTopic(topic string, topicID uuid.UUID) error {
	for id, e := range l.groups {
		if g, shares := e.membership.(*shareGroup); shares {
			if err := g.deleteTopic(topic, topicID); err != nil {
				return err
			}
		}
		partitions := e.offsets.OfTopic(topic, topicID)
		if len(partitions) == 0 {
			continue
		}
		if err := l.remove(id, e, offset.Targets(partitions, topicID)); err != nil {
			return err
		}
	}
	return nil
}

// deleteTopic also removes a group that only an abandoned copy has created: it would never expire.
func (g *shareGroup) deleteTopic(topic string, id uuid.UUID) error {
	before := len(g.states)
	err := g.removeStates(func(p share.Partition) bool { return p.TopicID == id })
	if err == nil && topic == "" && before > 0 && len(g.states) == 0 && g.members.IsUnused() {
		return g.led.delete(g.id)
	}
	return err
}

// remove removes offsets, and a classic group itself where nothing is left of it. A consumer group
// stays until the next sweep, as in Kafka. The caller holds the lock.
func (l *leadership) remove(id string, e *entry, targets []offset.Target) error {
	if e.groupType() == group.Classic && e.isVacant() && e.offsets.AreWithinTargets(targets) {
		return l.removeAll(id, e)
	}
	return l.removeOffsets(id, e, targets)
}
