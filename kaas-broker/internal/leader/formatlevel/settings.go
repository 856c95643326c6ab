package formatlevel

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/topicconfig"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
)

// GuardPolicy makes an edit of the policy fail with ErrOutdated if it adds the first group settings
// while this broker may have missed a lowering. That can happen just after it became the active
// controller. The edit itself must check Writable. An edit that adds a mirror must pass
// CheckMirrors.
func (b *Broker) GuardPolicy(edit func(next *policy.Policy) error) func(next *policy.Policy) error {
	return func(next *policy.Policy) error {
		hadSettings, mirrors := len(next.Groups) > 0, len(next.Mirrors)
		current, _ := b.following() // before the edit reads the level
		if err := edit(next); err != nil {
			return err
		}
		if !current && !hadSettings && len(next.Groups) > 0 {
			return ErrOutdated
		}
		if len(next.Mirrors) > mirrors {
			return b.CheckMirrors()
		}
		return nil
	}
}

// removeSettings deletes the group and topic settings of level 3 in an unsafe downgrade, and fails
// for them in a safe one. This broker has applied the lowered level and edits are serialized, so no
// later edit adds any.
func (c *controller) removeSettings(ctx context.Context) error {
	if c.retiring != nil {
		return nil // an earlier pass has got further
	}
	if err := c.removeGroupSettings(ctx); err != nil {
		return err
	}
	return c.removeTopicSettings(ctx)
}

func (c *controller) removeGroupSettings(ctx context.Context) error {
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
		c.broker.options.Logger.Warn().Stringer("groups", listNames(deleted)).Msg("an unsafe downgrade has deleted group settings")
	}
	return err
}

func checkNoGroupSettings(p *policy.Policy) error {
	if len(p.Groups) == 0 {
		return nil
	}
	return fmt.Errorf("groups have settings (%s): delete them with kaas config unset --group",
		listNames(slices.Sorted(maps.Keys(p.Groups))))
}

func (c *controller) removeTopicSettings(ctx context.Context) error {
	var deleted []string
	_, err := c.term.Ledger.Change(ctx, func(draft *assignment.Draft) error {
		if !c.format.Unsafe {
			return checkNoTopicSettings(draft.Topics())
		}
		for _, t := range draft.Topics() {
			if keys := newerKeys(t); len(keys) > 0 {
				next := t.Clone()
				maps.DeleteFunc(next.Config, func(key, _ string) bool { return slices.Contains(keys, key) })
				draft.Put(next)
				deleted = append(deleted, t.Name)
			}
		}
		return nil
	})
	if err == nil && len(deleted) > 0 {
		slices.Sort(deleted)
		c.broker.options.Logger.Warn().Stringer("topics", listNames(deleted)).Msg("an unsafe downgrade has deleted topic settings that are newer than Kafka 3.7")
	}
	return err
}

func checkNoTopicSettings(topics []*assignment.Topic) error {
	var names, keys []string
	for _, t := range topics {
		if newer := newerKeys(t); len(newer) > 0 {
			names, keys = append(names, t.Name), append(keys, newer...)
		}
	}
	if len(names) == 0 {
		return nil
	}
	slices.Sort(names)
	slices.Sort(keys)
	return fmt.Errorf("topics have settings that are newer than Kafka 3.7 (%s): delete %s", listNames(names), strings.Join(slices.Compact(keys), ", "))
}

// newerKeys leaves out soft-deleted topics, whose configuration cannot be changed. An earlier
// release can restore and serve them.
func newerKeys(t *assignment.Topic) []string {
	if t.State != assignment.Live {
		return nil
	}
	return topicconfig.NewerKeysOf(t.Config)
}
