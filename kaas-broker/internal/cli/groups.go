package cli

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
)

func groupsCommand(p *Process) *cobra.Command {
	cmd := &cobra.Command{
		Use: "groups", Aliases: []string{"group"}, Short: "List groups, show their lag, reset their offsets, and delete them",
		Example: `See how far a group is behind, and have it read the last hour again:
  kaas groups describe billing
  kaas groups reset-offsets billing --to 1h --dry-run`,
	}
	c := newConnection(cmd, p)
	defaultVerb(cmd, listGroups(c))
	cmd.AddCommand(describeGroups(c), resetOffsets(c), deleteOffsets(c), removeMembers(c), deleteGroups(c))
	return cmd
}

func listGroups(c *connection) *cobra.Command {
	var topic string
	cmd := &cobra.Command{
		Use: "list", Aliases: []string{"ls"}, Short: "List groups and their lag (the default)", Args: noArguments, ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if topic == "" && cmd.Flags().Changed("topic") {
				return usagef("--topic is empty")
			}
			return run(cmd, c, "groups", writeGroupList, func(ctx context.Context, client *admin.Client) ([]admin.ListedGroup, error) {
				return client.ListGroupsWithLag(ctx, topic)
			})
		},
	}
	cmd.Flags().StringVarP(&topic, "topic", "t", "", "list the groups that read `TOPIC`, with their lag in it; a group whose offsets cannot be read is listed too")
	completeFlag(cmd, "topic", c.complete((*admin.Client).TopicNames))
	return cmd
}

func writeGroupList(p *page, groups []admin.ListedGroup) {
	var rows [][]any
	for _, g := range groups {
		kind := g.Type
		if !slices.Contains([]string{"", "consumer", g.Type}, g.ProtocolType) { // such as Connect's workers
			kind += "/" + g.ProtocolType
		}
		rows = append(rows, []any{g.Name, g.State, kind, g.Coordinator, g.Lag, g.Missed})
	}
	p.table("GROUP STATE TYPE COORDINATOR LAG MISSED", rows)
}

func describeGroups(c *connection) *cobra.Command {
	var (
		topic  string
		behind bool
	)
	cmd := &cobra.Command{
		Use: "describe GROUP...", Short: "Show members, committed offsets and lag", SuggestFor: []string{"show", "get", "lag"},
		Long: `kaas groups describe shows the members, committed offsets and lag of groups.

MISSED counts the offsets that were deleted before the group read them, including those of transaction markers.
BEHIND is the age of the next record, by its timestamp. A dash means that a value is unknown.
RACK is the member's client.rack. With the consumer protocol, Java sends it only from version 4.1.`,
		Args: someNames("group"), ValidArgsFunction: c.complete((*admin.Client).GroupNames),
	}
	matching := addPatterns(cmd, c, "group")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		names, err := matching.resolve(args, (*admin.Client).MatchableGroups)
		if err != nil {
			return err
		}
		return run(cmd, c, "groups", writeGroups, func(ctx context.Context, client *admin.Client) ([]admin.Group, error) {
			groups := client.DescribeGroups(ctx, names, topic)
			if behind {
				client.AddBehind(ctx, groups)
			}
			return groups, nil
		})
	}
	cmd.Flags().StringVarP(&topic, "topic", "t", "", "show only the partitions of `TOPIC`")
	cmd.Flags().BoolVar(&behind, "behind", false, "add the column BEHIND, which fetches from each partition with lag and needs Read on its topic")
	completeFlag(cmd, "topic", c.complete((*admin.Client).TopicNames))
	return cmd
}

func writeGroups(p *page, groups []admin.Group) {
	for i := range groups {
		g := &groups[i]
		if p.failed(g.Name, g.Error) {
			continue
		}
		for _, one := range g.Partitions {
			p.failed(fmt.Sprintf("%s: %s-%d", g.Name, one.Topic, one.Partition), one.Error)
		}
		p.paragraph()
		p.table("", slices.Concat([][]any{
			{"Group:", g.Name},
			{"State:", g.State},
			{"Coordinator:", g.Coordinator},
			{"Members:", len(g.Members)},
			{"Lag:", g.Lag},
			{"Group type:", g.Type},
		}, deadLetterRows(g.DeadLetters), streamsRows(g.Streams)))
		p.paragraph()
		if g.IsShare() {
			writeShareGroup(p, g)
			continue
		}
		var rows [][]any
		for _, one := range g.Partitions {
			member := cmp.Or(one.Member, &admin.Member{})
			rows = append(rows, []any{one.Topic, one.Partition, one.Committed, one.EndOffset, one.Lag, member.ClientID, member.Host, member.ID, one.Missed})
		}
		header := "TOPIC PARTITION COMMITTED END LAG CLIENT HOST MEMBER MISSED"
		if appendBehind(rows, g.Partitions) {
			header += " BEHIND"
		}
		if g.Epoch == nil && len(g.Members) > 0 { // a classic group has no table of members
			header += " RACK"
			appendRacks(rows, g.Partitions)
		}
		p.table(header, rows)
		if g.Epoch != nil {
			writeConsumerMembers(p, g)
		}
	}
}

func appendRacks(rows [][]any, partitions []admin.PartitionLag) {
	for i, one := range partitions {
		rows[i] = append(rows[i], cmp.Or(one.Member, &admin.Member{}).Rack)
	}
}

// appendBehind adds a cell to the row of each partition, if the ages were asked for.
func appendBehind(rows [][]any, partitions []admin.PartitionLag) bool {
	for i, one := range partitions {
		switch {
		case one.BehindMs == nil:
			return false
		case *one.BehindMs < 0:
			rows[i] = append(rows[i], "")
		default:
			rows[i] = append(rows[i], (time.Duration(*one.BehindMs) * time.Millisecond).Round(time.Second))
		}
	}
	return len(partitions) > 0
}

func deadLetterRows(letters *adminapi.DeadLetters) [][]any {
	if letters == nil {
		return nil
	}
	topic := letters.Topic
	if letters.Hidden {
		topic = "(not authorized)"
	}
	return [][]any{
		{"Dead-letter topic:", topic},
		{"Dead letters:", fmt.Sprintf("%d written, %d waiting, %d dropped", letters.Written, letters.Waiting, letters.Dropped)},
	}
}

// writeShareGroup lists partitions and members apart, because a partition may have many members.
func writeShareGroup(p *page, g *admin.Group) {
	var partitions, members [][]any
	for _, one := range g.Partitions {
		partitions = append(partitions, []any{one.Topic, one.Partition, one.Committed, one.EndOffset, one.Lag, one.Missed})
	}
	header := "TOPIC PARTITION START END LAG MISSED"
	if appendBehind(partitions, g.Partitions) {
		header += " BEHIND"
	}
	p.table(header, partitions)
	for _, m := range g.Members {
		members = append(members, []any{m.ID, m.ClientID, m.Host, m.Assignment, m.Rack})
	}
	if len(members) > 0 {
		p.paragraph()
		p.table("MEMBER CLIENT HOST ASSIGNMENT RACK", members)
	}
}

// writeConsumerMembers shows which members of a consumer group hold up a rebalance: their epoch is
// below the assignment epoch, or their assignment differs from their target.
func writeConsumerMembers(p *page, g *admin.Group) {
	p.paragraph()
	p.table("", [][]any{{"Assignor:", g.Assignor}, {"Group epoch:", *g.Epoch}, {"Assignment epoch:", *g.AssignmentEpoch}})
	if g.Streams != nil {
		writeStreamsTasks(p, g)
		return
	}
	var rows [][]any
	for _, m := range g.Members {
		rows = append(rows, []any{m.ID, *cmp.Or(m.InstanceID, new("")), m.ClientID, m.Type, *m.Epoch, m.Lag, m.Assignment, m.TargetAssignment, m.Rack})
	}
	if len(rows) > 0 {
		p.paragraph()
		p.table("MEMBER INSTANCE CLIENT TYPE EPOCH LAG ASSIGNMENT TARGET RACK", rows)
	}
}

func deleteGroups(c *connection) *cobra.Command {
	var dryRun bool
	cmd := &cobra.Command{
		Use: "delete GROUP...", Short: "Delete groups without members, and their offsets", SuggestFor: []string{"remove", "rm"},
		Args: someNames("group"), ValidArgsFunction: c.complete((*admin.Client).GroupNames),
	}
	addDryRun(cmd.Flags(), &dryRun)
	matching := addPatterns(cmd, c, "group").confirmed("Delete these groups and their offsets?")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		names, err := matching.resolve(args, (*admin.Client).MatchableGroups)
		if err != nil {
			return err
		}
		return change(cmd, c, func(ctx context.Context, client *admin.Client) ([]admin.Outcome, error) {
			return client.DeleteGroups(ctx, names, dryRun), nil
		})
	}
	return cmd
}
