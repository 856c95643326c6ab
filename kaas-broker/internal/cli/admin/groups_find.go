package admin

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// foundGroup is a group with its committed offsets, or why it cannot be described.
type foundGroup struct {
	description

	committed kadm.OffsetResponses
	err       error
}

// findGroups returns an entry for each name. It asks for all classic and consumer groups at once. Only a
// group of another type, or one with an error, gets requests of its own.
func (c *Client) findGroups(ctx context.Context, names []string) map[string]foundGroup {
	found := map[string]foundGroup{}
	if len(names) > 1 {
		found = c.findTogether(ctx, names)
	}
	for _, name := range names {
		if _, done := found[name]; done {
			continue
		}
		described, committed, err := c.group(ctx, name)
		if err == nil && described.State == stateDead {
			err = c.noSuchGroup(ctx, name)
		}
		found[name] = foundGroup{described, committed, err}
	}
	return found
}

// findTogether leaves out each group for which anything fails.
func (c *Client) findTogether(ctx context.Context, names []string) map[string]foundGroup {
	ctx, cancel := withPartOf(ctx, checkTimeout)
	defer cancel()
	classic, _ := c.adm.DescribeGroups(ctx, names...)
	described := map[string]description{}
	var others []string
	for name, g := range classic {
		if g.Err == nil && g.State != stateDead {
			described[name] = description{DescribedGroup: g}
		} else if g.Err == nil || errors.Is(g.Err, kerr.GroupIDNotFound) {
			others = append(others, name)
		}
	}
	for name, g := range c.consumerGroups(ctx, others) {
		if g.Err == nil {
			d := description{DescribedGroup: classic[name]}
			d.setConsumer(&g)
			described[name] = d
		}
	}
	found := make(map[string]foundGroup, len(names))
	for name, g := range c.adm.FetchManyOffsets(ctx, slices.Collect(maps.Keys(described))...) {
		if g.Err == nil && g.Fetched.Ok() {
			found[name] = foundGroup{description: described[name], committed: g.Fetched}
		}
	}
	return found
}

func (c *Client) consumerGroups(ctx context.Context, names []string) kadm.DescribedConsumerGroups {
	if len(names) == 0 { // kadm would describe all
		return nil
	}
	if offered, _ := c.offers(ctx, kmsg.ConsumerGroupDescribe); !offered {
		return nil
	}
	groups, _ := c.adm.DescribeConsumerGroups(ctx, names...)
	return groups
}
