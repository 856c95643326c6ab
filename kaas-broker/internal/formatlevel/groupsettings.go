package formatlevel

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/kaas-rs/kaas/kaas-controller/policy"
)

// GuardPolicy makes an edit of the policy fail with ErrOutdated if it adds the first group settings
// while this broker may have missed a lowering. That can happen just after it became the active
// controller. The edit itself must check Writable.
func (b *Broker) GuardPolicy(edit func(next *policy.Policy) error) func(next *policy.Policy) error {
	return func(next *policy.Policy) error {
		hadSettings := len(next.Groups) > 0
		current, _ := b.following() // before the edit reads the level
		if err := edit(next); err != nil {
			return err
		}
		if !current && !hadSettings && len(next.Groups) > 0 {
			return ErrOutdated
		}
		return nil
	}
}

// removeGroupSettings deletes all group settings in an unsafe downgrade, and fails for them in a safe
// one. This broker has applied the lowered level and edits take turns, so no later edit adds any.
func (c *controller) removeGroupSettings(ctx context.Context) error {
	if c.retiring != nil {
		return nil // an earlier pass has got further
	}
	var deleted []string
	_, err := c.term.Policies.Change(ctx, func(next *policy.Policy) error {
		if !c.format.Unsafe {
			return checkNoGroupSettings(next)
		}
		deleted = slices.Sorted(maps.Keys(next.Groups))
		clear(next.Groups)
		return nil
	})
	if err == nil && len(deleted) > 0 {
		c.broker.options.Logger.Warn().Stringer("groups", listGroups(deleted)).Msg("an unsafe downgrade has deleted group settings")
	}
	return err
}

func checkNoGroupSettings(p *policy.Policy) error {
	if len(p.Groups) == 0 {
		return nil
	}
	return fmt.Errorf("groups have settings (%s); delete them with kafka-configs.sh --entity-type groups, or downgrade with --unsafe",
		listGroups(slices.Sorted(maps.Keys(p.Groups))))
}
