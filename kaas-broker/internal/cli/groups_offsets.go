package cli

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kaas-rs/kaas/kaas-auth/userfile"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/offsetfile"
)

// resetFlags are the flags of `kaas groups reset-offsets`.
type resetFlags struct {
	topics            []string
	to, file, toGroup string
	share, dryRun     bool
}

func resetOffsets(c *connection) *cobra.Command {
	var (
		f        resetFlags
		matching *patterns
	)
	cmd := &cobra.Command{
		Use: "reset-offsets GROUP (--to POSITION | --to-group GROUP | --from-file FILE)", Aliases: []string{"reset"}, SuggestFor: []string{"seek"},
		Short: "Commit new offsets for a group without members",
		Long: `kaas groups reset-offsets commits new offsets for a group whose consumers have stopped.

POSITION is earliest, latest, an offset, +N or -N from the committed offset, an age such as 90m, or a time such as
2030-01-31 [12:00] [+01:00] (default: UTC). An offset outside of a partition becomes its start or end, with a warning,
but is refused if it looks like a time. With --topic, --to-group or --from-file, a missing group is created.

FILE has up to 64 MiB: the output of kaas groups describe -o json, or CSV with [GROUP,]TOPIC,PARTITION,OFFSET as
kafka-consumer-groups.sh exports it. The CSV may have a header, and semicolons or tabs. The whole file is checked first.
Only the rows of GROUP and of --topic are used, and all other partitions keep their offsets.

A share group counts from its start offset, and gets every record from the new one on, also those it has accepted.`,
		Example: `Read everything again, or skip one record of one partition:
  kaas groups reset-offsets billing --to earliest
  kaas groups reset-offsets billing -t orders:3 --to +1

Start a new group where another one is:
  kaas groups reset-offsets billing-v2 --to-group billing

Save the offsets, and return to them later:
  kaas groups describe billing -o json > billing.json
  kaas groups reset-offsets billing --from-file billing.json`,
		Args: oneName("group"), ValidArgsFunction: firstArgument(c.complete((*admin.Client).GroupNames)),
		RunE: func(cmd *cobra.Command, args []string) error {
			position, err := f.position(c.process, cmd.Flags(), args[0])
			if err != nil {
				return err
			}
			selected, err := selectTopics(matching, f.topics, (*admin.Client).MatchableTopics)
			if err != nil {
				return err
			}
			return change(cmd, c, func(ctx context.Context, client *admin.Client) ([]admin.Outcome, error) {
				if f.toGroup != "" {
					if position, err = client.GroupPosition(ctx, f.toGroup); err != nil {
						return nil, err
					}
				}
				return client.ResetOffsets(ctx, args[0], selected, position, f.share, f.dryRun)
			})
		},
	}
	cmd.Flags().StringVar(&f.to, "to", "", "move to `POSITION`")
	cmd.Flags().StringVar(&f.toGroup, "to-group", "", "move to the committed offsets of `GROUP`, which may have members")
	cmd.Flags().StringVar(&f.file, "from-file", "", "move to the offsets in `FILE`, or - for standard input")
	cmd.Flags().StringArrayVarP(&f.topics, "topic", "t", nil, "reset `TOPIC[:PARTITIONS]` instead of all partitions with a committed offset; may be repeated")
	cmd.Flags().BoolVar(&f.share, "share", false, "create a share group if the group does not exist")
	addDryRun(cmd.Flags(), &f.dryRun)
	matching = addPatterns(cmd, c, "topic").confirmed("Reset the group's offsets in these topics?")
	completeFlag(cmd, "to-group", c.complete((*admin.Client).GroupNames))
	completeFlag(cmd, "to", words("earliest", "latest"))
	completeFlag(cmd, "topic", c.complete((*admin.Client).TopicNames))
	return cmd
}

// position is the zero value with --to-group, whose offsets are read later.
func (f *resetFlags) position(p *Process, flags *pflag.FlagSet, group string) (position admin.Position, err error) {
	switch {
	case flags.Changed("to") && flags.Changed("from-file"):
		return position, usagef("--to and --from-file exclude each other")
	case flags.Changed("to-group") && (flags.Changed("to") || flags.Changed("from-file")):
		return position, usagef("--to-group excludes --to and --from-file")
	case flags.Changed("to-group") && (f.toGroup == "" || f.toGroup == group):
		return position, usagef("--to-group needs the id of another group")
	case flags.Changed("to-group"):
		return position, nil
	case flags.Changed("to"):
		if position, err = admin.ParsePosition(f.to, time.Now()); err != nil {
			return position, usagef("--to %q: %w", f.to, err)
		}
		return position, nil
	case f.file == "":
		return position, usagef("--to is missing: write --to earliest, latest, an offset, a time or an age, --to-group GROUP or --from-file FILE")
	}
	ctx, stop := p.interruptible()
	defer stop()
	data, err := userfile.Await(ctx, func() ([]byte, error) {
		if f.file == "-" {
			return userfile.ReadAll(p.Stdin, offsetfile.MaxBytes)
		}
		return userfile.Read(f.file, offsetfile.MaxBytes)
	})
	if err != nil {
		return position, fmt.Errorf("--from-file: %w", err)
	}
	saved, err := offsetfile.Parse(data, group)
	if err != nil {
		return position, fmt.Errorf("--from-file %s: %w; nothing was changed", f.file, err)
	}
	if len(saved.Others) > 0 {
		p.notice(p.command)(fmt.Sprintf("warning: the file's offsets of other groups are not used: %.200s", strings.Join(saved.Others, ", ")))
	}
	f.share = f.share || saved.Share
	return admin.SavedPosition(saved.Offsets), nil
}

func deleteOffsets(c *connection) *cobra.Command {
	var (
		topics   []string
		dryRun   bool
		matching *patterns
	)
	cmd := &cobra.Command{
		Use: "delete-offsets GROUP --topic TOPIC", Short: "Delete a group's offsets in a topic that it no longer reads",
		Long: `kaas groups delete-offsets deletes a group's offsets in some topics, so that these no longer count as lag.

The group's consumers may keep running, unless they subscribe to one of these topics. A share group must have no members.
With ACLs, the command needs Delete on the group and Read on the topics.`,
		Args: oneName("group"), ValidArgsFunction: firstArgument(c.complete((*admin.Client).GroupNames)),
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(topics) == 0 {
				return usagef("--topic is missing; kaas groups delete deletes all offsets of a group")
			}
			selected, err := selectTopics(matching, topics, func(client *admin.Client, ctx context.Context) ([]string, error) {
				return client.TopicsWithOffsets(ctx, args[0])
			})
			if err != nil {
				return err
			}
			return change(cmd, c, func(ctx context.Context, client *admin.Client) ([]admin.Outcome, error) {
				return client.DeleteOffsets(ctx, args[0], selected, dryRun)
			})
		},
	}
	cmd.Flags().StringArrayVarP(&topics, "topic", "t", nil, "delete the offsets of `TOPIC[:PARTITIONS]`; may be repeated")
	addDryRun(cmd.Flags(), &dryRun)
	matching = addPatterns(cmd, c, "topic").confirmed("Delete the group's offsets in these topics?")
	completeFlag(cmd, "topic", c.complete((*admin.Client).TopicNames))
	return cmd
}

// selectTopics reads the values of --topic. With --regex they select whole topics.
func selectTopics(matching *patterns, values []string, list func(*admin.Client, context.Context) ([]string, error)) (admin.Selection, error) {
	texts, err := matching.resolve(values, list)
	if err != nil {
		return nil, err
	}
	selected, err := parseSelection(texts)
	if err != nil {
		return nil, usageError{err}
	}
	return selected, nil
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
