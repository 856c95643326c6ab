package cli

import (
	"context"
	"math"

	"github.com/spf13/cobra"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
)

func createTopics(c *connection) *cobra.Command {
	var (
		spec   admin.NewTopic
		config []string
		dryRun bool
	)
	cmd := &cobra.Command{Use: "create TOPIC...", Short: "Create topics", SuggestFor: []string{"add", "new"}}
	flags := cmd.Flags()
	flags.Int32VarP(&spec.Partitions, "partitions", "p", -1, "create `N` partitions; -1 is the broker's num.partitions")
	flags.Int16VarP(&spec.Replicas, "replication-factor", "r", -1, "ask for `N` replicas, which adds no copies in kaas; -1 is the broker's default")
	flags.StringArrayVarP(&config, "config", "c", nil, "set `KEY=VALUE` on the topic, such as retention.ms=7d; may be repeated")
	flags.BoolVar(&spec.IfNotExists, "if-not-exists", false, "succeed if a topic exists, and leave it as it is")
	addDryRun(flags, &dryRun)
	return topicVerb(cmd, cobra.NoFileCompletions, func(names []string) (err error) {
		if spec.Config, err = parseSettings(config, admin.TopicResource("").Definition); err != nil {
			return err
		}
		return change(cmd, c, func(ctx context.Context, client *admin.Client) ([]admin.Outcome, error) {
			return client.CreateTopics(ctx, names, spec, dryRun)
		})
	})
}

func alterTopics(c *connection) *cobra.Command {
	var (
		edit   admin.TopicEdit
		config []string
		dryRun bool
	)
	cmd := &cobra.Command{Use: "alter TOPIC...", Short: "Add partitions, or change settings", SuggestFor: []string{"update", "edit", "set"}}
	flags := cmd.Flags()
	flags.IntVarP(&edit.Partitions, "partitions", "p", 0, "grow to `N` partitions, which changes where keys go and cannot be undone")
	flags.StringArrayVarP(&config, "config", "c", nil, "set `KEY=VALUE` on the topic, such as retention.ms=7d; may be repeated")
	flags.StringArrayVar(&edit.Unset, "delete-config", nil, "return `KEY` to the broker's default; may be repeated")
	addDryRun(flags, &dryRun)
	matching := addPatterns(cmd, c, "topic").confirmed("Alter these topics?")
	return topicVerb(cmd, c.complete((*admin.Client).TopicNames), func(args []string) (err error) {
		switch edit.Set, err = parseSettings(config, admin.TopicResource("").Definition); {
		case err != nil:
			return err
		case flags.Changed("partitions") && (edit.Partitions < 1 || edit.Partitions > math.MaxInt32):
			return usagef("--partitions %d: want a number from 1 to %d", edit.Partitions, math.MaxInt32)
		case edit.Partitions == 0 && len(edit.Set) == 0 && len(edit.Unset) == 0:
			return usagef("nothing to change: write --partitions, --config or --delete-config")
		}
		names, err := matching.resolve(args, (*admin.Client).MatchableTopics)
		if err != nil {
			return err
		}
		return change(cmd, c, func(ctx context.Context, client *admin.Client) ([]admin.Outcome, error) {
			return client.AlterTopics(ctx, names, edit, dryRun)
		})
	})
}

func deleteTopics(c *connection) *cobra.Command {
	var ifExists, dryRun bool
	cmd := &cobra.Command{
		Use: "delete TOPIC...", Short: "Delete topics and their records", SuggestFor: []string{"remove", "rm", "drop"},
		Long: `kaas topics delete deletes topics and their records. That is final, unless the brokers set
kaas.topic.soft.delete.ms: for that time, kaas topics restore brings a topic back. On Kubernetes,
a topic that a manifest declares can be restored for a day.`,
	}
	cmd.Flags().BoolVar(&ifExists, "if-exists", false, "succeed if a topic does not exist")
	addDryRun(cmd.Flags(), &dryRun)
	matching := addPatterns(cmd, c, "topic").confirmed("Delete these topics and their records?")
	return topicVerb(cmd, c.complete((*admin.Client).TopicNames), func(args []string) error {
		matching.mayMiss = ifExists
		names, err := matching.resolve(args, (*admin.Client).MatchableTopics)
		if err != nil {
			return err
		}
		return change(cmd, c, func(ctx context.Context, client *admin.Client) ([]admin.Outcome, error) {
			return client.DeleteTopics(ctx, names, ifExists, dryRun)
		})
	})
}
