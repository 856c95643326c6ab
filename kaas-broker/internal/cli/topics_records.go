package cli

import (
	"context"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
)

func deleteRecords(c *connection) *cobra.Command {
	var (
		before     string
		partitions []int32
		dryRun     bool
	)
	cmd := &cobra.Command{
		Use: "delete-records TOPIC", Short: "Delete the records before an offset", SuggestFor: []string{"trim", "trim-prefix", "truncate", "purge"},
		Long: `kaas topics delete-records moves the log start offset of partitions forward. That cannot be undone.

An offset belongs to one partition, so it needs --partition if the topic has several. The topic's
cleanup.policy must include delete. The command needs Delete on the topic.`,
		Example: `Delete offsets 0 to 999 of one partition, and see what emptying the topic would delete:
  kaas topics delete-records orders --partition 2 --before 1000
  kaas topics delete-records orders --before end --dry-run`,
	}
	cmd.Flags().StringVar(&before, "before", "", "keep the records from `OFFSET` on; end keeps none")
	cmd.Flags().Int32SliceVarP(&partitions, "partition", "p", nil, "delete only in partition `N`; may be repeated")
	addDryRun(cmd.Flags(), &dryRun)
	cmd.Flag("partition").DefValue = "" // not "[]"
	completeFlag(cmd, "before", words("end"))
	return topicVerb(cmd, firstArgument(c.complete((*admin.Client).TopicNames)), func(names []string) error {
		if err := noArguments(cmd, names[1:]); err != nil {
			return err
		}
		offset := admin.EndOffset
		if before != "end" {
			number, err := strconv.ParseUint(before, 10, 63)
			if err != nil {
				return usagef("--before %q: want the first offset to keep, or end", before)
			}
			offset = int64(number)
		}
		return change(cmd, c, func(ctx context.Context, client *admin.Client) ([]admin.Outcome, error) {
			return client.DeleteRecords(ctx, names[0], partitions, offset, dryRun)
		})
	})
}
