package cli

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
)

func topicsCommand(p *Process) *cobra.Command {
	cmd := &cobra.Command{
		Use: "topics", Aliases: []string{"topic"}, Short: "List, describe, create, alter, delete, restore and clone topics, and delete records",
		Example: `Create a topic, look at it, and keep its records for a day:
  kaas topics create orders --partitions 6
  kaas topics describe orders
  kaas topics alter orders --config retention.ms=1d`,
	}
	c := newConnection(cmd, p)
	defaultVerb(cmd, listTopics(c))
	cmd.AddCommand(describeTopics(c), createTopics(c), alterTopics(c), deleteTopics(c), deleteRecords(c), restoreTopics(c, p), cloneTopic(c, p))
	return cmd
}

// topicVerb completes a verb that takes topics as arguments, or with -t.
func topicVerb(cmd *cobra.Command, complete cobra.CompletionFunc, run func(names []string) error) *cobra.Command {
	flagged := cmd.Flags().StringArrayP("topic", "t", nil, "name a `TOPIC`, as an argument does")
	cmd.ValidArgsFunction = complete
	completeFlag(cmd, "topic", complete)
	cmd.RunE = func(_ *cobra.Command, args []string) error {
		names := slices.Concat(*flagged, args)
		if err := someNames("topic")(cmd, names); err != nil {
			return err
		}
		return run(names)
	}
	return cmd
}

func listTopics(c *connection) *cobra.Command {
	var internal, deleted bool
	cmd := &cobra.Command{
		Use: "list", Aliases: []string{"ls"}, Short: "List topics and their sizes (the default)", Args: noArguments, ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if deleted {
				return run(cmd, c, "deletedTopics", writeDeletedTopics, func(ctx context.Context, client *admin.Client) ([]adminapi.DeletedTopic, error) {
					return client.DeletedTopics(ctx)
				})
			}
			return run(cmd, c, "topics", writeTopicList, func(ctx context.Context, client *admin.Client) ([]admin.TopicSummary, error) {
				return client.ListTopics(ctx, internal)
			})
		},
	}
	cmd.Flags().BoolVar(&internal, "internal", false, "include internal topics")
	cmd.Flags().BoolVar(&deleted, "deleted", false, "list the soft-deleted topics that kaas can restore instead")
	return cmd
}

func writeTopicList(p *page, topics []admin.TopicSummary) {
	var rows [][]any
	for _, t := range topics {
		if !p.failed(t.Name, t.Error) {
			rows = append(rows, []any{t.Name, t.Partitions, t.Replicas, sizeCell(t.Bytes)})
		}
	}
	p.table("TOPIC PARTITIONS REPLICAS SIZE", rows)
}

// sizeCell is one word, so that sort -h can order a table by it.
func sizeCell(bytes int64) string {
	if bytes < 0 {
		return ""
	}
	return strings.ReplaceAll(known(bytes), " ", "")
}

func writeDeletedTopics(p *page, topics []adminapi.DeletedTopic) {
	var rows [][]any
	for _, t := range topics {
		var left any = time.Duration(t.SecondsLeft) * time.Second
		if t.Paused {
			left = "paused"
		}
		rows = append(rows, []any{t.Name, admin.FormatTopicID(t.ID), t.Partitions, left})
	}
	p.table("TOPIC ID PARTITIONS TIME-LEFT", rows)
}

func describeTopics(c *connection) *cobra.Command {
	cmd := &cobra.Command{
		Use: "describe TOPIC...", Short: "Show partitions, leaders, offsets, sizes and overrides", SuggestFor: []string{"show", "get", "export"},
		Long: `kaas topics describe shows the partitions, leaders, offsets, sizes and overrides of topics.

With -o yaml it prints manifests for kaas apply, and without a TOPIC those of all topics but the internal ones.`,
	}
	cmd.Flags().StringVarP(&c.output, "output", "o", formatText, "print `FORMAT`: text, json or yaml")
	completeFlag(cmd, "output", words(formatText, formatJSON, formatYAML))
	matching := addPatterns(cmd, c, "topic")
	var asManifests bool
	topicVerb(cmd, c.complete((*admin.Client).TopicNames), func(args []string) error {
		if checkOutput(c.output) != nil {
			return usagef("--output %s: want text, json or yaml", c.output)
		}
		names, err := matching.resolve(args, (*admin.Client).MatchableTopics)
		if err != nil {
			return err
		}
		if asManifests {
			return printManifests(cmd, c, names)
		}
		return run(cmd, c, "topics", writeTopics, func(ctx context.Context, client *admin.Client) ([]admin.Topic, error) {
			return client.DescribeTopics(ctx, names)
		})
	})
	describeNamed := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if c.output == formatYAML {
			asManifests, c.output = true, formatText
		}
		if asManifests && len(args) == 0 && !cmd.Flags().Changed("topic") && !matching.enabled {
			return printManifests(cmd, c, nil)
		}
		return describeNamed(cmd, args)
	}
	return cmd
}

func writeTopics(p *page, topics []admin.Topic) {
	for _, t := range topics {
		if p.failed(t.Name, t.Error) {
			continue
		}
		head := [][]any{{"Topic:", t.Name}, {"Id:", t.ID}}
		for _, key := range slices.Sorted(maps.Keys(t.Config)) {
			head = append(head, []any{"Config:", key + "=" + t.Config[key]})
		}
		var rows [][]any
		for _, one := range t.Partitions {
			p.failed(fmt.Sprintf("%s-%d", t.Name, one.Partition), one.Error)
			rows = append(rows, []any{one.Partition, one.Leader, one.LeaderEpoch, one.Replicas, one.ISR, one.StartOffset, one.EndOffset, sizeCell(one.Bytes)})
		}
		p.paragraph()
		p.table("", head)
		p.paragraph()
		p.table("PARTITION LEADER EPOCH REPLICAS ISR START END SIZE", rows)
		writeTiers(p, t.Partitions)
	}
}

func writeTiers(p *page, partitions []admin.Partition) {
	var rows [][]any
	for _, one := range partitions {
		if t := one.Tiers; t != nil {
			rows = append(rows, []any{one.Partition, t.LocalStartOffset, t.LastTieredOffset, known(t.LocalBytes), known(t.RemoteBytes), known(t.CopyLagBytes)})
		}
	}
	if len(rows) > 0 {
		p.paragraph()
		p.table("PARTITION LOCAL-START LAST-TIERED LOCAL REMOTE COPY-LAG", rows)
	}
}
