package admin

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// namesakeTimeout keeps a broker that does not answer from delaying a restore.
const namesakeTimeout = 3 * time.Second

// NamesakeWarnings says what a topic's return under a name means for the topic that has the name,
// and for its consumers. Ask before the return, and show the warnings if that succeeds.
func (c *Client) NamesakeWarnings(ctx context.Context, name string) (warnings []string) {
	ctx, cancel := context.WithTimeout(ctx, min(namesakeTimeout, time.Duration(c.timeoutMillis)*time.Millisecond/4))
	defer cancel()
	request := kmsg.NewPtrMetadataRequest()
	request.Topics, request.AllowAutoTopicCreation = []kmsg.MetadataRequestTopic{{Topic: &name}}, false
	if response, err := request.RequestWith(ctx, c.raw); err == nil && len(response.Topics) == 1 && len(response.Topics[0].Partitions) > 0 {
		warnings = append(warnings, fmt.Sprintf("this replaces the empty topic %s, which never had a record", name))
	}
	for _, group := range c.groupsAssigned(ctx, name) {
		warnings = append(warnings, fmt.Sprintf("members of group %q are already assigned a topic named %s; check that they continue at the "+
			"right offsets, and restart those that stall", group, name))
	}
	return warnings
}

// groupsAssigned omits the groups that cannot be described.
func (c *Client) groupsAssigned(ctx context.Context, topic string) (groups []string) {
	listed, _ := c.servedGroups(ctx, topic)
	byType := map[string][]string{}
	for _, g := range listed {
		if kind := strings.ToLower(g.GroupType); g.GroupState != stateEmpty {
			byType[kind] = append(byType[kind], g.Group)
		}
	}
	add := func(group string, assigned kadm.TopicsSet) {
		if len(assigned[topic]) > 0 {
			groups = append(groups, group)
		}
	}
	if names := slices.Concat(byType[typeClassic], byType[""]); len(names) > 0 {
		described, _ := c.adm.DescribeGroups(ctx, names...)
		for name, g := range described {
			add(name, g.AssignedPartitions())
		}
	}
	if names := byType[typeConsumer]; len(names) > 0 {
		described, _ := c.adm.DescribeConsumerGroups(ctx, names...)
		for name, g := range described {
			add(name, g.AssignedPartitions())
		}
	}
	if names := byType[typeShare]; len(names) > 0 {
		described, _ := c.adm.DescribeShareGroups(ctx, names...)
		for name, g := range described {
			add(name, g.AssignedPartitions())
		}
	}
	for name, assigned := range c.streamsAssignments(ctx, byType[typeStreams]) {
		add(name, assigned)
	}
	slices.Sort(groups)
	return groups
}
