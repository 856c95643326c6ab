package coordinator

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"
)

// ErrFeatureInUse means that the records of a disabled protocol cannot be removed yet, because a
// group still has members of it, one of its commits waits for markers, or a share group exists.
var ErrFeatureInUse = errors.New("the protocol is still in use")

// ConsumerGroupsInUse returns the sorted ids of a slot's groups that have members of the consumer
// group protocol. Disabling [Features.ConsumerGroups] would lock those out.
//
// Errors: ErrNotCoordinator, ErrLoading.
func (c *Coordinator) ConsumerGroupsInUse(ctx context.Context, number int) ([]string, error) {
	return c.listInSlot(ctx, number, (*leadership).consumerGroupsInUse)
}

// StreamsGroupsInUse returns the sorted ids of a slot's streams groups that have members. Disabling
// [Features.StreamsGroups] would lock those out.
//
// Errors: ErrNotCoordinator, ErrLoading.
func (c *Coordinator) StreamsGroupsInUse(ctx context.Context, number int) ([]string, error) {
	return c.listInSlot(ctx, number, (*leadership).streamsGroupsInUse)
}

func (l *leadership) streamsGroupsInUse() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(l.streams)), func(id string) bool { return l.streams[id].isVacant() })
}

// ShareGroups returns the sorted ids of a slot's share groups.
//
// Errors: ErrNotCoordinator, ErrLoading.
func (c *Coordinator) ShareGroups(ctx context.Context, number int) ([]string, error) {
	return c.listInSlot(ctx, number, (*leadership).shareGroups)
}

func (l *leadership) shareGroups() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(l.groups)), func(id string) bool { return l.shareGroup(id) == nil })
}

func (c *Coordinator) listInSlot(ctx context.Context, number int, list func(*leadership) []string) ([]string, error) {
	led, err := c.findSlot(number)
	if err != nil {
		return nil, err
	}
	var ids []string
	if err := led.runAndAwaitCertain(ctx, time.Now(), func() { ids = list(led) }); err != nil {
		return nil, err
	}
	return ids, nil
}

// DeleteDisabledShareGroups deletes a slot's share groups, with their members, unless
// [Features.ShareGroups] is enabled. It may be repeated.
//
// Errors: ErrNotCoordinator, ErrLoading, group.ErrNotAvailable.
func (c *Coordinator) DeleteDisabledShareGroups(ctx context.Context, number int) error {
	led, err := c.findSlot(number)
	if err != nil {
		return err
	}
	var failure error
	err = led.runAndAwaitCertain(ctx, time.Now(), func() {
		for _, id := range led.shareGroups() {
			if failure == nil && !c.options.Features().ShareGroups {
				c.log.Warn().Str("group", id).Msg("deleting a share group, because share groups are disabled")
				failure = led.removeAll(id, led.groups[id])
			}
		}
	})
	return cmp.Or(err, failure)
}

// RetireDisabledFeatures removes the records of the protocols that [Options.Features] disables from
// a slot's log, including superseded records and tombstones, so that a release without those
// protocols can open it. Committed offsets and the outcomes of transactions are kept. After nil,
// this process appends no such record while the protocol stays disabled, and no earlier leader can.
//
// The live records are rewritten first, and one step then moves the log start past the old ones, so
// any leader can repeat an interrupted call. This leader's claim fences earlier ones, and is
// checked last. The caller must keep later leaders from enabling the protocol.
//
// Errors: ErrFeatureInUse, ErrNotCoordinator, ErrLoading, and those of the log.
func (c *Coordinator) RetireDisabledFeatures(ctx context.Context, number int) error {
	led, err := c.enterSlot(number)
	if err != nil {
		return err
	}
	err = led.retire(c.options.Features())
	led.Unlock()
	if err != nil {
		return err
	}
	retired := time.Now()
	// Also if nothing was retired now: the log may hold records that were superseded earlier.
	if err := led.slot.Trim(ctx); err != nil {
		return waitError(ctx, err)
	}
	return waitError(ctx, led.slot.Confirm(ctx, retired))
}

// retire removes the live records of the protocols that are not enabled. The caller holds the lock.
func (l *leadership) retire(enabled Features) error {
	if ids := l.shareGroups(); len(ids) > 0 && !enabled.ShareGroups {
		return fmt.Errorf("%d share groups exist: %w", len(ids), ErrFeatureInUse)
	}
	if !enabled.StreamsGroups {
		if err := l.retireStreamsGroups(); err != nil {
			return err
		}
	}
	if !enabled.TransactionsV2 {
		if err := l.retireTransactionsV2(); err != nil {
			return fmt.Errorf("%w: %w", ErrFeatureInUse, err)
		}
	}
	if enabled.ConsumerGroups {
		return nil
	}
	inUse, err := l.retireConsumerGroups()
	if err != nil {
		return fmt.Errorf("retire consumer groups: %w", err)
	}
	if len(inUse) > 0 {
		return fmt.Errorf("%d consumer groups have members: %w", len(inUse), ErrFeatureInUse)
	}
	return nil
}

// retireStreamsGroups turns all streams groups into classic ones, unless one has members.
func (l *leadership) retireStreamsGroups() error {
	if inUse := l.streamsGroupsInUse(); len(inUse) > 0 {
		return fmt.Errorf("%d streams groups have members: %w", len(inUse), ErrFeatureInUse)
	}
	for _, id := range slices.Sorted(maps.Keys(l.streams)) {
		g := l.streams[id]
		if err := g.becomeClassic(g.emptyClassic()); err != nil {
			return fmt.Errorf("retire streams groups: %w", err)
		}
	}
	return nil
}
