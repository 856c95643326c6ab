package admin

import (
	"context"
	"fmt"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
)

// These lists are what patterns are matched against. Each is complete, or else an error.

// MatchableTopics leaves out the internal topics, so that .* cannot delete the offsets of all groups.
func (c *Client) MatchableTopics(ctx context.Context) ([]string, error) {
	topics, err := c.adm.ListTopics(ctx)
	if err != nil {
		return nil, fmt.Errorf("list topics: %w", err)
	}
	return topics.Names(), nil
}

// MatchableGroups waits for all coordinators, which GroupNames does not.
func (c *Client) MatchableGroups(ctx context.Context) ([]string, error) {
	groups, err := c.ListGroups(ctx)
	names := make([]string, len(groups))
	for i, g := range groups {
		names[i] = g.Name
	}
	return names, err
}

// MirrorTopics lists the topics of a mirror that are not promoted.
func (c *Client) MirrorTopics(ctx context.Context, mirror string) ([]string, error) {
	s, err := c.Mirror(ctx, mirror)
	if err != nil {
		return nil, err
	}
	var names []string
	for _, t := range s.Topics {
		if t.State != adminapi.StatePromoted {
			names = append(names, t.Name)
		}
	}
	return names, nil
}

// TopicsWithOffsets lists the topics in which a group has an offset.
func (c *Client) TopicsWithOffsets(ctx context.Context, group string) ([]string, error) {
	described, committed, err := c.group(ctx, group)
	if err == nil && described.State == stateDead {
		err = c.noSuchGroup(ctx, group)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", group, err)
	}
	return committed.Partitions().Topics(), nil
}
