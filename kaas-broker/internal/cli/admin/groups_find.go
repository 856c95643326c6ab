package admin

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"
)

// foundGroup is a group with its committed offsets, or why it cannot be described.
type foundGroup struct {
	description

	committed kadm.OffsetResponses
	err       error
}

// foundGroups has an entry for each name that was asked for.
type foundGroups map[string]*foundGroup

// findGroups asks for all groups at once. Only one with an error gets requests of its own, because kadm
// drops the rest of a response after a group that the ACLs deny. An unknown group is an error.
func (c *Client) findGroups(ctx context.Context, names []string) foundGroups {
	found := foundGroups{}
	if len(names) > 1 {
		together, cancel := withPartOf(ctx, checkTimeout)
		defer cancel()
		found = c.describeTogether(together, names)
	}
	served := sync.OnceValue(func() []kmsg.ListGroupsResponseGroup {
		listed, _ := c.servedGroups(ctx) // a group that is not listed is unknown
		return listed
	})
	for _, name := range names {
		g := found[name]
		if g == nil || g.err != nil || !g.committed.Ok() {
			g = c.describeAlone(ctx, name)
		}
		if g.isUnknown() {
			g.err = cmp.Or(checkKnownType(name, served()), noSuchGroupAmong(name, served()))
		}
		found[name] = g
	}
	return found
}

// group returns a group and its committed offsets. An unknown group has the state Dead.
func (c *Client) group(ctx context.Context, name string) (description, kadm.OffsetResponses, error) {
	g := c.describeAlone(ctx, name)
	if g.isUnknown() {
		listed, _ := c.servedGroups(ctx) // a group that is not listed is unknown
		g.err = checkKnownType(name, listed)
	}
	return g.description, g.committed, g.err
}

func (f *foundGroup) isUnknown() bool { return f.err == nil && f.State == stateDead }

func (c *Client) describeAlone(ctx context.Context, name string) (g *foundGroup) {
	err := retry(ctx, func() error {
		g = c.describeTogether(ctx, []string{name})[name]
		return g.err
	})
	g.err = err
	return g
}

// describeTogether sends each kind of request once. Each protocol has an API of its own, and calls the
// groups of the others unknown.
func (c *Client) describeTogether(ctx context.Context, names []string) foundGroups {
	found := c.classicGroups(ctx, names)
	versions := sync.OnceValues(func() (*kversion.Versions, error) { return c.versions(ctx) })
	for _, protocol := range []struct {
		api kmsg.Key
		add func(context.Context, []string, foundGroups)
	}{
		{kmsg.ConsumerGroupDescribe, c.addConsumerGroups},
		{kmsg.DescribeShareGroupOffsets, c.addShareGroups},
		{kmsg.StreamsGroupDescribe, c.addStreamsGroups},
	} {
		unknown := found.names((*foundGroup).isUnknown)
		if len(unknown) == 0 {
			break
		}
		if offered, err := versions(); err != nil {
			for _, name := range unknown {
				found[name].err = err
			}
		} else if offered.HasKey(protocol.api.Int16()) {
			protocol.add(ctx, unknown, found)
		}
	}
	committing := found.names(func(g *foundGroup) bool { return g.err == nil && g.share == nil })
	fetched := c.adm.FetchManyOffsets(ctx, committing...)
	for _, name := range committing {
		offsets, answered := fetched[name]
		found[name].committed, found[name].err = offsets.Fetched, answerOf(answered, offsets.Err, nil)
	}
	return found
}

func (found foundGroups) names(wanted func(*foundGroup) bool) (names []string) {
	for name, g := range found {
		if wanted(g) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// answerOf returns an item's own error, or else why the response to its request lacks it.
func answerOf(answered bool, own, request error) error {
	if answered {
		return own
	}
	return cmp.Or(shardError(request), ErrNoAnswer)
}

// isOtherProtocol reports whether an API has no such group, or the cluster cannot have any.
func isOtherProtocol(err error) bool {
	return errors.Is(err, kerr.GroupIDNotFound) || errors.Is(err, kerr.UnsupportedVersion)
}

func (c *Client) classicGroups(ctx context.Context, names []string) foundGroups {
	found := make(foundGroups, len(names))
	groups, err := c.adm.DescribeGroups(ctx, names...)
	for _, name := range names {
		g, answered := groups[name]
		if errors.Is(g.Err, kerr.GroupIDNotFound) { // Kafka 4
			g.State, g.Err = stateDead, nil
		}
		found[name] = &foundGroup{description: description{DescribedGroup: g}, err: answerOf(answered, WithMessage(g.Err, g.ErrMessage), err)}
	}
	return found
}

func (c *Client) addConsumerGroups(ctx context.Context, names []string, found foundGroups) {
	groups, err := c.adm.DescribeConsumerGroups(ctx, names...)
	for _, name := range names {
		g, answered := groups[name]
		if isOtherProtocol(g.Err) {
			continue
		}
		f := found[name]
		f.consumer, f.err = &g, answerOf(answered, g.Err, err)
		f.State, f.ProtocolType, f.Protocol = g.State, "consumer", g.AssignorName
	}
}
