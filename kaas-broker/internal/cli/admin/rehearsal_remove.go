package admin

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
)

// RemoveRehearsal deletes the clones of a rehearsal, and the groups with its prefix that have offsets
// only in them. The groups go first, because only the clones show which ones they are.
func (c *Client) RemoveRehearsal(ctx context.Context, r Rehearsal) ([]Outcome, error) {
	// Without its snapshot, an interrupted rehearsal begins no further clone.
	if err := c.dropSnapshot(ctx, r); err != nil {
		return nil, err
	}
	s, err := c.Mirror(ctx, r.Mirror)
	if err != nil {
		return nil, err
	}
	clones := r.clonesIn(s)
	if len(clones) == 0 {
		o := Outcome{Name: r.Mirror, Action: Unchanged}
		o.warnf("no rehearsal has the prefix %s; kaas mirror describe %s lists those that exist", r.Prefix, r.Mirror)
		return []Outcome{o}, nil
	}
	outcomes, err := c.removeRehearsalGroups(ctx, r, clones)
	if err != nil {
		return nil, err
	}
	if slices.ContainsFunc(outcomes, func(o Outcome) bool { return o.Error != "" }) {
		return append(outcomes, Outcome{Name: "clones", Action: Deleted, Error: "they stay until their groups are deleted; repeat the command then"}), nil
	}
	refusals, err := c.deleteClones(ctx, clones, r.DryRun)
	if err != nil {
		return nil, fmt.Errorf("delete the clones: %w", err)
	}
	for _, name := range slices.Sorted(maps.Keys(clones)) {
		o := Outcome{Name: name, Action: Deleted}
		o.finish(r.DryRun, refusals[name])
		outcomes = append(outcomes, o)
	}
	return outcomes, nil
}

func (c *Client) removeRehearsalGroups(ctx context.Context, r Rehearsal, clones map[string]adminapi.RehearsalClone) (outcomes []Outcome, _ error) {
	byTopic, err := c.groupsByTopic(ctx)
	if err != nil {
		return nil, fmt.Errorf("list groups: %w", err)
	}
	inClones, inOthers := r.splitGroups(byTopic, clones)
	var own []string
	for _, group := range inClones {
		if _, shared := slices.BinarySearch(inOthers, group); !shared {
			own = append(own, group)
			continue
		}
		o := Outcome{Name: "group " + group, Action: Unchanged}
		o.warnf("the group %s stays, because it also has offsets in topics that are no clones", group)
		outcomes = append(outcomes, o)
	}
	if len(own) == 0 {
		return outcomes, nil
	}
	for _, o := range c.DeleteGroups(ctx, own, r.DryRun) {
		o.Name, o.Changes = "group "+o.Name, nil
		outcomes = append(outcomes, o)
	}
	return outcomes, nil
}

// deleteClones returns the error of each clone. It deletes by id, so it spares a topic that has taken
// the name of a clone meanwhile.
func (c *Client) deleteClones(ctx context.Context, clones map[string]adminapi.RehearsalClone, dryRun bool) (map[string]error, error) {
	if dryRun {
		return c.mayDeleteTopics(ctx, slices.Sorted(maps.Keys(clones))), nil
	}
	request := kmsg.NewPtrDeleteTopicsRequest()
	request.TimeoutMillis = c.timeoutMillis
	for _, clone := range clones {
		request.Topics = append(request.Topics, kmsg.DeleteTopicsRequestTopic{TopicID: clone.ID})
	}
	response, err := request.RequestWith(ctx, c.raw)
	if err != nil {
		return nil, err
	}
	answers := map[[16]byte]error{}
	for _, t := range response.Topics {
		answers[t.TopicID] = errorOf(t.ErrorCode, t.ErrorMessage)
	}
	refusals := map[string]error{}
	for name, clone := range clones {
		if err, answered := answers[clone.ID]; !answered {
			refusals[name] = ErrNoAnswer
		} else if !errors.Is(err, kerr.UnknownTopicID) {
			refusals[name] = err
		}
	}
	return refusals, nil
}
