package cli

import (
	"cmp"
	"context"
	"slices"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
)

func configCommand(p *Process) *cobra.Command {
	cmd := &cobra.Command{
		Use: "config", Aliases: []string{"configs"}, Short: "Show and change the settings of brokers, topics and groups",
		Long: `kaas config shows and changes the settings of running brokers, topics and groups.

Without --topic, --group or --broker, describe shows the broker with the lowest id, and set and unset change all brokers.
The source of a value is topic, group, broker, cluster (set for all brokers), static (set at the start) or default.
Durations and sizes take units, such as 7d and 256MiB, and are stored and shown as plain numbers.`,
		Example: `Show what differs from the defaults, change a topic, and change all brokers:
  kaas config describe -t orders
  kaas config set -t orders retention.ms=1d --dry-run
  kaas config set message.max.bytes=2MiB`,
	}
	c := newConnection(cmd, p)
	cmd.PersistentFlags().StringP("topic", "t", "", "the settings are those of `TOPIC`")
	cmd.PersistentFlags().StringP("group", "g", "", "the settings are those of `GROUP`, which need not exist yet")
	cmd.PersistentFlags().String("broker", "", "the settings are those of broker `ID`, or those set for all brokers with \"all\"")
	cmd.PersistentFlags().Bool("loggers", false, "the settings are the log levels of the broker that --broker names, until it restarts")
	completeFlag(cmd, "topic", c.complete((*admin.Client).TopicNames))
	completeFlag(cmd, "group", c.complete((*admin.Client).GroupNames))
	defaultVerb(cmd, describeConfig(c))
	cmd.AddCommand(
		editConfig(c, &cobra.Command{Use: "set KEY=VALUE...", Aliases: []string{"alter"}, Short: "Override settings; the others stay"},
			func(r admin.Resource, args []string) (admin.ConfigEdit, error) {
				pairs, err := parseSettings(args, r.Definition)
				return admin.ConfigEdit{Set: pairs}, err
			}),
		editConfig(c, &cobra.Command{Use: "unset KEY...", Short: "Remove overrides", SuggestFor: []string{"delete", "remove"}},
			func(_ admin.Resource, keys []string) (admin.ConfigEdit, error) {
				return admin.ConfigEdit{Unset: keys}, nil
			}),
	)
	return cmd
}

// resourceOf reads the resource flags. Without them it returns all brokers, and named is false.
// An empty value is an error: a script's unset variable must not widen a change to the cluster.
func resourceOf(cmd *cobra.Command) (r admin.Resource, named bool, err error) {
	topic, group, broker := cmd.Flag("topic"), cmd.Flag("group"), cmd.Flag("broker")
	loggers, _ := cmd.Flags().GetBool("loggers")
	switch {
	case loggers && (!broker.Changed || broker.Value.String() == "all"):
		return r, false, usagef("--loggers needs --broker with a broker's id")
	case group.Changed && (topic.Changed || broker.Changed):
		return r, false, usagef("--group, --topic and --broker exclude each other")
	case group.Changed && group.Value.String() == "":
		return r, false, usagef("--group is empty")
	case group.Changed:
		return admin.GroupResource(group.Value.String()), true, nil
	case topic.Changed && broker.Changed:
		return r, false, usagef("--topic and --broker exclude each other")
	case topic.Changed && topic.Value.String() == "":
		return r, false, usagef("--topic is empty")
	case topic.Changed:
		return admin.TopicResource(topic.Value.String()), true, nil
	case !broker.Changed || broker.Value.String() == "all":
		return admin.BrokerResource(""), broker.Changed, nil
	}
	id, err := strconv.ParseUint(broker.Value.String(), 10, 31)
	if err != nil {
		return r, false, usagef("--broker %q: want a broker's id, or all", broker.Value)
	}
	if loggers {
		return admin.LoggerResource(strconv.FormatUint(id, 10)), true, nil
	}
	return admin.BrokerResource(strconv.FormatUint(id, 10)), true, nil
}

func describeConfig(c *connection) *cobra.Command {
	var all bool
	cmd := &cobra.Command{
		Use: "describe [KEY...]", Aliases: []string{"show", "get", "list"}, Short: "Show these settings, or those that are not defaults (the default)",
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, keys []string) error {
			resource, named, err := resourceOf(cmd)
			if err != nil {
				return err
			}
			return run(cmd, c, "", writeConfig, func(ctx context.Context, client *admin.Client) (config admin.Config, err error) {
				if !named {
					if resource, err = client.FirstBroker(ctx); err != nil {
						return config, err
					}
				}
				if config, err = client.DescribeConfig(ctx, resource, keys); !all && len(keys) == 0 {
					config.Settings = slices.DeleteFunc(config.Settings, func(s admin.Setting) bool { return s.Source == admin.SourceDefault })
				}
				return config, err
			})
		},
	}
	cmd.Flags().BoolVar(&all, "all", false, "include the defaults")
	return cmd
}

func writeConfig(p *page, config admin.Config) {
	var rows [][]any
	for _, s := range config.Settings {
		value := *cmp.Or(s.Value, new(""))
		if s.Sensitive {
			value = admin.Hidden
		}
		rows = append(rows, []any{s.Key, s.Source, value})
	}
	p.table("KEY SOURCE VALUE", rows)
}

func editConfig(c *connection, cmd *cobra.Command, parse func(r admin.Resource, args []string) (admin.ConfigEdit, error)) *cobra.Command {
	var dryRun bool
	addDryRun(cmd.Flags(), &dryRun)
	cmd.Args, cmd.ValidArgsFunction = someNames("setting"), cobra.NoFileCompletions
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		resource, _, err := resourceOf(cmd)
		if err != nil {
			return err
		}
		edit, err := parse(resource, args)
		if err != nil {
			return err
		}
		return change(cmd, c, func(ctx context.Context, client *admin.Client) ([]admin.Outcome, error) {
			return []admin.Outcome{client.AlterConfig(ctx, resource, edit, dryRun)}, nil
		})
	}
	return cmd
}
