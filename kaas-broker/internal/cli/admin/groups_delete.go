package admin

import (
	"cmp"
	"context"
)

// DeleteGroups deletes inactive groups with their committed offsets.
func (c *Client) DeleteGroups(ctx context.Context, names []string, dryRun bool) []Outcome {
	names = unique(names)
	found := c.findGroups(ctx, names)
	refusals := map[string]error{}
	var inactive []string
	for _, name := range names {
		g := found[name]
		if g.err == nil && dryRun {
			g.err = mayDeleteGroup(&g.description)
		}
		refusals[name] = cmp.Or(g.err, checkInactive(&g.description))
		if refusals[name] == nil {
			inactive = append(inactive, name)
		}
	}
	if !dryRun {
		responses, failure := c.adm.DeleteGroups(ctx, inactive...)
		for _, name := range inactive {
			refusals[name] = cmp.Or(shardError(failure), ErrNoAnswer)
			if response, answered := responses[name]; answered {
				refusals[name] = response.Err
			}
		}
	}
	outcomes := make([]Outcome, len(names))
	for i, name := range names {
		o := Outcome{Name: name, Action: Deleted}
		for _, offset := range found[name].committed.Sorted() {
			o.Changes = append(o.Changes, Change{Key: partitionName(offset.Topic, offset.Partition), From: text(offset.At)})
		}
		o.finish(dryRun, refusals[name])
		outcomes[i] = o
	}
	return outcomes
}
