package coordinator

import (
	"context"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-coordinator/internal/consumergroup"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/sharegroup"
	"github.com/kaas-rs/kaas/kaas-coordinator/share"
)

// ShareOffset is the stored state of one share-partition.
type ShareOffset struct {
	share.Partition
	State share.State
}

// ShareOffsets is a DescribeShareGroupOffsets request: the share-partitions of the existing topics,
// sorted. A group that is missing or of another type has none.
//
// Errors: ErrLoading, ErrNotCoordinator, and ctx's.
func (c *Coordinator) ShareOffsets(ctx context.Context, id string) ([]ShareOffset, error) {
	if id == "" {
		return nil, nil
	}
	return inGroupSlot(ctx, c, id, func(led *leadership, id string) ([]ShareOffset, error) { return c.shareOffsets(led, id), nil })
}

// shareOffsets hides deleted topics, whose state a late load may have created again. The caller
// holds the lock.
func (c *Coordinator) shareOffsets(led *leadership, id string) (offsets []ShareOffset) {
	g := led.shareGroup(id)
	if g == nil {
		return nil
	}
	states := g.statesWithAdded()
	for _, p := range states.sorted() {
		if current, known := c.topicID(p.Topic); known && (current == p.TopicID || current == uuid.Nil) {
			offsets = append(offsets, ShareOffset{Partition: p, State: *states[p]})
		}
	}
	return offsets
}

// ResetShareOffsets is an AlterShareGroupOffsets request: every record from the new start offsets on
// is delivered again. A negative offset removes the state. A missing group is created. The leaders
// learn of it when their next write is fenced.
//
// Errors: ErrFeatureDisabled, ErrInvalidGroupID, ErrLoading, ErrNotCoordinator, ErrGroupNotFound for
// a group of another type, ErrNonEmptyGroup, ErrCommitTooLarge, group.ErrNotAvailable, and ctx's.
func (c *Coordinator) ResetShareOffsets(ctx context.Context, id string, starts map[share.Partition]int64) error {
	switch id = normal(id); {
	case len(id) > consumergroup.MaxGroupIDBytes:
		return ErrInvalidGroupID
	case len(starts) > maxCommitBytes/(usualValue+quotedBytes(id)):
		return ErrCommitTooLarge
	}
	_, err := inGroupSlot(ctx, c, id, func(led *leadership, id string) (any, error) { return nil, led.resetShares(id, starts) })
	return err
}

func (l *leadership) resetShares(id string, starts map[share.Partition]int64) error {
	if l.mayCreateShareGroup(id) && len(starts) == 0 {
		return nil // a misspelled topic must not leave a group that never expires
	}
	if err := l.ensureShareGroup(id); err != nil {
		return err
	}
	g, err := l.findEmptyShareGroup(id)
	if err != nil {
		return err
	}
	changes, epoch := make(shareStates, len(starts)), l.slot.Next()
	for p, start := range starts {
		if changes[p] = nil; start >= 0 {
			changes[p] = new(share.Reset(g.states[p], start, epoch))
		}
	}
	return g.store(changes)
}

// ensureShareGroup creates an empty share group if the id is free. The caller holds the lock.
func (l *leadership) ensureShareGroup(id string) error {
	if !l.mayCreateShareGroup(id) {
		return nil
	}
	if err := l.mayHaveGroup(id); err != nil {
		return err
	}
	members := sharegroup.New(id)
	if err := members.Create(l.shareEnv(id)); err != nil {
		return err
	}
	l.addShareGroup(id, members, shareStates{})
	return nil
}

// DeleteShareOffsets is a DeleteShareGroupOffsets request. It reports for each topic whether the
// group had state of it. The group stays.
//
// Errors: ErrFeatureDisabled, ErrInvalidGroupID, ErrLoading, ErrNotCoordinator, ErrGroupNotFound,
// ErrNonEmptyGroup, group.ErrNotAvailable, and ctx's.
func (c *Coordinator) DeleteShareOffsets(ctx context.Context, id string, topics []string) (map[string]bool, error) {
	deleted := make(map[string]bool, len(topics))
	for _, topic := range topics {
		deleted[topic] = false
	}
	return inGroupSlot(ctx, c, id, func(led *leadership, id string) (map[string]bool, error) {
		g, err := led.findEmptyShareGroup(id)
		if err != nil {
			return nil, err
		}
		return deleted, g.removeStates(func(p share.Partition) bool {
			if _, named := deleted[p.Topic]; named {
				deleted[p.Topic] = true
			}
			return deleted[p.Topic]
		})
	})
}

func (l *leadership) findEmptyShareGroup(id string) (*shareGroup, error) {
	g, err := l.findShareGroup(id)
	if err == nil && g.size() > 0 {
		return nil, consumergroup.Refuse(ErrNonEmptyGroup, "The group is not empty.")
	}
	return g, err
}
