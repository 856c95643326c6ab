package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
)

// DeleteOffsets deletes a group's committed offsets in topics that it no longer subscribes to. It
// checks all topics first.
func (c *Client) DeleteOffsets(ctx context.Context, group string, selected Selection, dryRun bool) ([]Outcome, error) {
	described, committed, err := c.group(ctx, group)
	if err == nil && described.State == stateDead {
		err = c.noSuchGroup(ctx, group)
	}
	if err == nil {
		err = c.checkOffsetDeletion(ctx, &described, selected, dryRun)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w; nothing was changed", group, err)
	}
	committed.KeepFunc(func(o kadm.OffsetResponse) bool { return selected.has(o.Topic, o.Partition) })
	var (
		byPartition kadm.DeleteOffsetsResponses
		byTopic     kadm.DeleteShareGroupOffsetsResponses
	)
	switch {
	case dryRun:
	case described.share != nil:
		byTopic, err = c.adm.DeleteShareGroupOffsets(ctx, group, committed.Partitions().Topics()...)
	default:
		byPartition, err = c.adm.DeleteOffsets(ctx, group, committed.Partitions())
	}
	if err != nil {
		return nil, fmt.Errorf("delete the offsets of %s: %w", group, err)
	}
	o := Outcome{Name: group, Action: Unchanged}
	for _, topic := range slices.Sorted(maps.Keys(selected)) {
		if len(committed[topic]) == 0 {
			o.warnf("the group has none of the named offsets in %s", topic)
		}
	}
	for _, offset := range committed.Sorted() {
		name := partitionName(offset.Topic, offset.Partition)
		if err := cmp.Or(byTopic[offset.Topic], byPartition[offset.Topic][offset.Partition]); err != nil {
			o.Error = cmp.Or(o.Error, name+": "+err.Error())
			continue
		}
		o.Action, o.Done, o.Changes = Altered, !dryRun, append(o.Changes, Change{Key: name, From: text(offset.At)})
	}
	return []Outcome{o}, nil
}

func (c *Client) checkOffsetDeletion(ctx context.Context, g *description, selected Selection, dryRun bool) error {
	topics, err := c.lookUp(ctx, slices.Collect(maps.Keys(selected)))
	if err != nil {
		return err
	}
	subscribed := g.JoinTopics()
	for _, m := range g.members("") {
		subscribed = slices.AppendSeq(append(subscribed, m.SubscribedTopics...), maps.Keys(m.Assignment))
	}
	unreadable := c.mayReadTopics(ctx, slices.Collect(maps.Keys(selected)))
	for _, t := range topics {
		switch {
		case t.err != nil:
		case g.share != nil && selected[t.Name] != nil:
			t.err = errors.New("a share group's offsets can only be deleted for a whole topic")
		case g.share != nil:
			t.err = checkInactive(g)
		case slices.Contains(subscribed, t.Name):
			t.err = WithMessage(kerr.GroupSubscribedToTopic, "the group subscribes to it; stop its consumers first")
		default:
			t.err = t.checkPartitions(selected[t.Name])
		}
		if err := cmp.Or(t.err, unreadable[t.Name]); err != nil {
			return fmt.Errorf("topic %s: %w", t.Name, err)
		}
	}
	if dryRun {
		return mayDeleteGroup(g)
	}
	return nil
}
