package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/groupoffsets"
)

// countTimeout keeps a partition or a coordinator that does not answer from delaying a deletion,
// which may be the cure for it.
const countTimeout = 2 * time.Second

// DeleteTopics deletes topics with their records, and warns of the records and offsets that go. A dry
// run checks each deletion, and also lists them as changes.
func (c *Client) DeleteTopics(ctx context.Context, names []string, ifExists, dryRun bool) ([]Outcome, error) {
	if len(names) == 0 {
		return []Outcome{}, nil
	}
	topics, err := c.lookUp(ctx, names)
	if err != nil {
		return nil, err
	}
	outcomes := c.planDeletions(ctx, topics, dryRun)
	if !dryRun {
		if err := c.deleteTopics(ctx, topics); err != nil {
			return nil, fmt.Errorf("delete topics: %w", err)
		}
	}
	for i, t := range topics {
		o := &outcomes[i]
		if ifExists && errors.Is(t.err, kerr.UnknownTopicOrPartition) {
			o.Action, t.err = Unchanged, nil
		}
		o.finish(dryRun, t.err)
	}
	return outcomes, nil
}

// planDeletions returns an outcome for each topic. A dry run records each refusal in its topic.
func (c *Client) planDeletions(ctx context.Context, topics []lookedUp, dryRun bool) []Outcome {
	if !dryRun {
		var cancel context.CancelFunc
		ctx, cancel = withPartOf(ctx, countTimeout)
		defer cancel()
	}
	found := namesOfTopics(foundTopics(topics))
	readers := sync.OnceValues(func() (map[string]groupOffsets, error) { return c.groupsByTopic(ctx, found...) })
	stocks := c.takeStocks(ctx, found)
	var refusals map[string]error
	if dryRun {
		refusals = c.mayDeleteTopics(ctx, found)
	}
	outcomes := make([]Outcome, len(topics))
	for i := range topics {
		t, o := &topics[i], &outcomes[i]
		*o = Outcome{Name: t.Name, Action: Deleted}
		t.err = cmp.Or(t.err, refusals[t.Name])
		if t.err != nil {
			continue
		}
		s := stocks[t.Name]
		if !s.isEmpty() {
			o.warnf("the deletion removes %s", s.all())
		}
		byTopic, err := readers()
		groups := slices.Sorted(maps.Keys(byTopic[t.Name]))
		if len(groups) > 0 {
			o.warnf("these groups lose their offsets in %s: %s", t.Name, strings.Join(groups, ", "))
		}
		if err != nil {
			o.warnf("more groups may lose their offsets in %s: %v", t.Name, err)
		}
		if dryRun {
			o.Changes = s.removal()
			for _, group := range groups {
				o.Changes = append(o.Changes, Change{Key: "offsets of group", From: &group})
			}
		}
	}
	return outcomes
}

// deleteTopics records each answer in its topic. It also sends the topics that were not found: the
// controller may know a new topic before the broker that was asked does.
func (c *Client) deleteTopics(ctx context.Context, topics []lookedUp) error {
	names := make([]string, len(topics))
	for i := range topics {
		names[i] = topics[i].Name
	}
	responses, err := c.adm.DeleteTopics(ctx, names...)
	if err != nil {
		return err
	}
	for i := range topics {
		t := &topics[i]
		response, answered := responses[t.Name]
		if !answered {
			t.err = ErrNoAnswer
		} else if response.Err == nil || !errors.Is(t.err, response.Err) { // else keep the suggestion
			t.err = WithMessage(response.Err, response.ErrMessage)
		}
	}
	return nil
}

// groupOffsets are the offsets of groups in one topic, by group and partition.
type groupOffsets map[string]map[int32]int64

// groupsByTopic returns the offsets of the groups that the client may describe. After an error some
// are missing. With topics, those of other topics may be missing too.
func (c *Client) groupsByTopic(ctx context.Context, topics ...string) (map[string]groupOffsets, error) {
	ctx, cancel := context.WithTimeout(ctx, c.sideTimeout())
	defer cancel()
	groups, failure := c.ListGroups(ctx, topics...)
	names := make([]groupoffsets.Group, len(groups))
	for i, g := range groups {
		names[i] = groupoffsets.Group{Name: g.Name, Share: g.IsShare()}
	}
	byTopic := map[string]groupOffsets{}
	for g, result := range groupoffsets.Read(ctx, c.raw, names, false, topics...) {
		failure = cmp.Or(failure, result.Err)
		for _, o := range result.Offsets {
			if byTopic[o.Topic] == nil {
				byTopic[o.Topic] = groupOffsets{}
			}
			if byTopic[o.Topic][g.Name] == nil {
				byTopic[o.Topic][g.Name] = map[int32]int64{}
			}
			byTopic[o.Topic][g.Name][o.Partition] = o.At
		}
	}
	return byTopic, failure
}

// removal lists what is known of a topic that is removed.
func (s stock) removal() (changes []Change) {
	if len(s.Partitions) > 0 {
		changes = append(changes, Change{Key: keyPartitions, From: text(len(s.Partitions))})
	}
	if s.err == nil {
		changes = append(changes, Change{Key: keyRecords, From: text(s.records)})
	}
	return changes
}
