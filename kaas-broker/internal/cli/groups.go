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
	defaultVerb(cmd, &cobra.Command{
		Use: "list", Aliases: []string{"ls"}, Short: "List groups and their lag (the default)", Args: noArguments, ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return run(cmd, c, "groups", writeGroupList, func(ctx context.Context, client *admin.Client) ([]admin.ListedGroup, error) {
				return client.ListGroupsWithLag(ctx)
			})
		},
	})
	cmd.AddCommand(describeGroups(c), resetOffsets(c), deleteGroups(c))
	return cmd
}

func writeGroupList(p *page, groups []admin.ListedGroup) {
	var rows [][]any
	for _, g := range groups {
		kind := g.Type
		if !slices.Contains([]string{"", "consumer", g.Type}, g.ProtocolType) { // such as Connect's workers
			kind += "/" + g.ProtocolType
		}
		rows = append(rows, []any{g.Name, g.State, kind, g.Coordinator, g.Lag})
	}
	p.table("GROUP STATE TYPE COORDINATOR LAG", rows)
}

func describeGroups(c *connection) *cobra.Command {
	var topic string
	cmd := &cobra.Command{
		Use: "describe GROUP...", Short: "Show members, committed offsets and lag", SuggestFor: []string{"show", "get", "lag"},
		Args: someNames("group"), ValidArgsFunction: c.complete((*admin.Client).GroupNames),
		RunE: func(cmd *cobra.Command, names []string) error {
			return run(cmd, c, "groups", writeGroups, func(ctx context.Context, client *admin.Client) ([]admin.Group, error) {
				return client.DescribeGroups(ctx, names, topic), nil
			})
		},
	}
	cmd.Flags().StringVarP(&topic, "topic", "t", "", "show only the partitions of `TOPIC`")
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
			rows = append(rows, []any{one.Topic, one.Partition, one.Committed, one.EndOffset, one.Lag, member.ClientID, member.Host, member.ID})
		}
		p.table("TOPIC PARTITION COMMITTED END LAG CLIENT HOST MEMBER", rows)
		if g.Epoch != nil {
			writeConsumerMembers(p, g)
		}
	}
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
		partitions = append(partitions, []any{one.Topic, one.Partition, one.Committed, one.EndOffset, one.Lag})
	}
	p.table("TOPIC PARTITION START END LAG", partitions)
	for _, m := range g.Members {
		members = append(members, []any{m.ID, m.ClientID, m.Host, m.Assignment})
	}
	if len(members) > 0 {
		p.paragraph()
		p.table("MEMBER CLIENT HOST ASSIGNMENT", members)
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
		rows = append(rows, []any{m.ID, *cmp.Or(m.InstanceID, new("")), m.ClientID, m.Type, *m.Epoch, m.Lag, m.Assignment, m.TargetAssignment})
	}
	if len(rows) > 0 {
		p.paragraph()
		p.table("MEMBER INSTANCE CLIENT TYPE EPOCH LAG ASSIGNMENT TARGET", rows)
	}
}

func resetOffsets(c *connection) *cobra.Command {
	var (
		topics []string
		to     string
		share  bool
		dryRun bool
	)
	cmd := &cobra.Command{
		Use: "reset-offsets GROUP --to POSITION", Aliases: []string{"reset"}, SuggestFor: []string{"seek"},
		Short: "Commit new offsets for a group without members",
		Long: `kaas groups reset-offsets commits new offsets for a group whose consumers have stopped.

POSITION is earliest, latest, an offset, +N or -N from the committed offset, an age such as 90m, or a time such as
2030-01-31 [12:00] [+01:00] (default: UTC). An offset outside of a partition becomes its start or end, with a warning,
but is refused if it looks like a time. With --topic, a missing group is created.

A share group counts from its start offset, and gets every record from the new one on, also those it has accepted.`,
		Example: `Read everything again, or skip one record of one partition:
  kaas groups reset-offsets billing --to earliest
  kaas groups reset-offsets billing -t orders:3 --to +1`,
		Args: oneName("group"), ValidArgsFunction: firstArgument(c.complete((*admin.Client).GroupNames)),
		RunE: func(cmd *cobra.Command, args []string) error {
			if !cmd.Flags().Changed("to") {
				return usagef("--to is missing: write --to earliest, latest, an offset, a time or an age")
			}
			position, err := admin.ParsePosition(to, time.Now())
			if err != nil {
				return usagef("--to %q: %w", to, err)
			}
			selected, err := parseSelection(topics)
			if err != nil {
				return usageError{err}
			}
			return change(cmd, c, func(ctx context.Context, client *admin.Client) ([]admin.Outcome, error) {
				return client.ResetOffsets(ctx, args[0], selected, position, share, dryRun)
			})
		},
	}
	cmd.Flags().StringVar(&to, "to", "", "move to `POSITION`")
	cmd.Flags().StringArrayVarP(&topics, "topic", "t", nil, "reset `TOPIC[:PARTITIONS]` instead of all partitions with a committed offset; may be repeated")
	cmd.Flags().BoolVar(&share, "share", false, "create a share group if the group does not exist")
	addDryRun(cmd.Flags(), &dryRun)
	completeFlag(cmd, "to", words("earliest", "latest"))
	completeFlag(cmd, "topic", c.complete((*admin.Client).TopicNames))
	return cmd
}

func parseSelection(texts []string) (admin.Selection, error) {
	selected := admin.Selection{}
	for _, text := range texts {
		topic, partitions, err := parsePartitions(text)
		if err != nil {
			return nil, err
		}
		if _, twice := selected[topic]; twice {
			return nil, fmt.Errorf("topic %s is named twice; list its partitions as in %[1]s:0,3-5", topic)
		}
		selected[topic] = partitions
	}
	return selected, nil
}

func deleteGroups(c *connection) *cobra.Command {
	var dryRun bool
	cmd := &cobra.Command{
		Use: "delete GROUP...", Short: "Delete groups without members, and their offsets", SuggestFor: []string{"remove", "rm"},
		Args: someNames("group"), ValidArgsFunction: c.complete((*admin.Client).GroupNames),
		RunE: func(cmd *cobra.Command, names []string) error {
			return change(cmd, c, func(ctx context.Context, client *admin.Client) ([]admin.Outcome, error) {
				return client.DeleteGroups(ctx, names, dryRun), nil
			})
		},
	}
	addDryRun(cmd.Flags(), &dryRun)
	return cmd
}
