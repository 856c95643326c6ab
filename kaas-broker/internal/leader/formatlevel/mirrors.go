package formatlevel

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/policy"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
)

// ErrTooLow refuses a feature that needs a higher format level.
var ErrTooLow = errors.New("the format level is too low")

// CheckMirrors returns ErrTooLow unless the level allows mirrors. It reads cluster.json, so it also
// sees a lowering that this broker has not applied yet.
func (b *Broker) CheckMirrors() error { return b.checkMirrorLevel("mirrors") }

func (b *Broker) checkMirrorLevel(what string) error {
	format, err := b.options.Store.Cluster.Format()
	if err != nil || format.Level >= clusterdir.MirrorLevel {
		return err
	}
	return fmt.Errorf("%w: %[4]s need level %[2]d, and the cluster has level %[3]d; when all brokers run this release, "+
		"raise it with kaas format-level set %[2]d", ErrTooLow, clusterdir.MirrorLevel, format.Level, what)
}

// disablesMirrors reports whether a change to a level disables mirrors.
func (c *controller) disablesMirrors(level clusterdir.Level) bool {
	return level < clusterdir.MirrorLevel && c.format.Level >= clusterdir.MirrorLevel
}

// writeUnlessMirrored begins a lowering during an edit of the policy. Edits are serialized, so
// either the lowering or a concurrent creation of a mirror is refused.
func (c *controller) writeUnlessMirrored(ctx context.Context, next clusterdir.Format) error {
	_, err := c.term.Policies.Change(ctx, func(p *policy.Policy) error {
		if err := checkNoMirrors(p, c.term.Ledger.Current()); err != nil {
			return fmt.Errorf("%w: %w", ErrRefused, err)
		}
		return c.write(next)
	})
	return err
}

// checkMirrorsGone fails while anything of a mirror is stored. It repeats the check before the
// lowering, because a replaced controller may have begun that after this one had created a mirror.
func (c *controller) checkMirrorsGone(ctx context.Context) error {
	_, err := c.term.Policies.Change(ctx, func(p *policy.Policy) error {
		current := c.term.Ledger.Current()
		if err := checkNoMirrors(p, current); err != nil {
			return err
		}
		if deleted := mirrorTopics(current, assignment.Deleting); deleted.count > 0 {
			return fmt.Errorf("the files of deleted mirror topics are still being removed (%s)", deleted)
		}
		return nil
	})
	return err
}

// checkNoMirrors names what an administrator must delete before the level can be lowered.
func checkNoMirrors(p *policy.Policy, a *assignment.Assignment) error {
	var uses []string
	if len(p.Mirrors) > 0 {
		uses = append(uses, fmt.Sprintf("mirrors exist (%s): promote or delete their topics, and run kaas mirror delete",
			listNames(slices.Sorted(maps.Keys(p.Mirrors)))))
	} else if live := mirrorTopics(a, assignment.Making, assignment.Live); live.count > 0 {
		uses = append(uses, fmt.Sprintf("topics of a deleted mirror are not promoted yet (%s): wait for their leaders, or delete them", live))
	}
	if softDeleted := mirrorTopics(a, assignment.Kept); softDeleted.count > 0 {
		uses = append(uses, fmt.Sprintf("mirror topics are soft-deleted (%s): wait until they expire, or run kaas topics restore", softDeleted))
	}
	if len(uses) == 0 {
		return nil
	}
	return errors.New(strings.Join(uses, "; "))
}

func mirrorTopics(a *assignment.Assignment, states ...assignment.TopicState) nameList {
	var names []string
	for _, t := range a.Topics() {
		if t.Mirror != (assignment.Mirror{}) && slices.Contains(states, t.State) {
			names = append(names, t.Name)
		}
	}
	return listNames(slices.Compact(names))
}
