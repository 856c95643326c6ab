package formatlevel

import (
	"context"
	"fmt"
	"slices"

	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/remoteowner"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/topicconfig"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

const disableTieringAdvice = "copy the records that you need elsewhere; then delete the topics, or set " +
	"remote.storage.enable=false and remote.log.delete.on.disable=true, which deletes their remote records unless kaas.cleanup.paused is set"

// CheckTiering is CheckMirrors for tiered topics.
func (b *Broker) CheckTiering() error { return b.checkMirrorLevel("tiered topics") }

// checkTieringUnused names the topics that prevent a lowering below level 4.
func (c *controller) checkTieringUnused(ctx context.Context) error {
	if err := checkNoTieredTopics(c.term.Ledger.Current().Topics()); err != nil {
		return err
	}
	if used, err := remoteowner.EverUsed(c.store.Cluster); err != nil || !used {
		return err
	}
	return c.checkNoRemoteState(ctx)
}

// checkTieringGone repeats those checks after the brokers have confirmed the lower level, when no
// topic can enable tiering any more. It first fences leaders that have not confirmed, since a frozen
// one could still begin its first upload.
func (c *controller) checkTieringGone(ctx context.Context, brokers survey) error {
	if err := checkNoTieredTopics(c.term.Ledger.Current().Topics()); err != nil {
		return err
	}
	if used, err := remoteowner.EverUsed(c.store.Cluster); err != nil || !used {
		return err
	}
	if c.topicFence == nil {
		c.topicFence = c.newUnbinder()
	}
	epoch := c.format.Epoch
	if err := c.topicFence.FenceTopics(ctx, func(node int32) bool { return brokers.hasApplied(node, epoch) }); err != nil {
		return err
	}
	if err := c.checkNoRemoteState(ctx); err != nil {
		return fmt.Errorf("%w; raise the level again first, because brokers change the remote store only at level 4", err)
	}
	return nil
}

func (c *controller) checkNoRemoteState(ctx context.Context) error {
	names, err := c.newUnbinder().TieredTopics(ctx)
	if err != nil || len(names) == 0 {
		return err
	}
	return fmt.Errorf("topics still have remote segments (%s): wait if these are being deleted, which takes "+
		"kaas.remote.delete.delay.ms unless you set that to 0; otherwise restore the topics "+
		"if they are soft-deleted, and %s", listNames(names), disableTieringAdvice)
}

func checkNoTieredTopics(topics []*assignment.Topic) error {
	if live := tieredTopics(topics, assignment.Making, assignment.Live); live.count > 0 {
		return fmt.Errorf("topics use tiered storage (%s): %s", live, disableTieringAdvice)
	}
	if softDeleted := tieredTopics(topics, assignment.Kept); softDeleted.count > 0 {
		return fmt.Errorf("tiered topics are soft-deleted (%s): wait until they expire, or run kaas topics restore", softDeleted)
	}
	return nil
}

func tieredTopics(topics []*assignment.Topic, states ...assignment.TopicState) nameList {
	var names []string
	for _, t := range topics {
		if slices.Contains(states, t.State) && topicconfig.Tiered(t.Config) {
			names = append(names, t.Name)
		}
	}
	return listNames(slices.Compact(names))
}
