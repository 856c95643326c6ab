package cli

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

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
		Use: "delete-records TOPIC", Short: "Delete the records before an offset or a time", SuggestFor: []string{"trim", "trim-prefix", "truncate", "purge"},
		Long: `kaas topics delete-records moves the log start offset of partitions forward. That cannot be undone.

POSITION is an offset, end, an age such as 30d, or a time such as 2030-01-31 [12:00] [+01:00] (default: UTC).
An offset belongs to one partition, so it needs --partition if the topic has several. With a time, each partition keeps
its first record that is not older, and all records after that one.

The command counts the records, and names the groups that have not read them; --dry-run does only that. The topic's
cleanup.policy must include delete. The command needs Delete on the topic.`,
		Example: `See what is older than 30 days in the whole topic, and delete offsets 0 to 999 of one partition:
  kaas topics delete-records orders --before 30d --dry-run
  kaas topics delete-records orders --partition 2 --before 1000`,
	}
	cmd.Flags().StringVar(&before, "before", "", "keep the records from `POSITION` on; end keeps none")
	cmd.Flags().Int32SliceVarP(&partitions, "partition", "p", nil, "delete only in partition `N`; may be repeated")
	addDryRun(cmd.Flags(), &dryRun)
	cmd.Flag("partition").DefValue = "" // not "[]"
	completeFlag(cmd, "before", words("end"))
	return topicVerb(cmd, firstArgument(c.complete((*admin.Client).TopicNames)), func(names []string) error {
		if err := noArguments(cmd, names[1:]); err != nil {
			return err
		}
		boundary, err := parseBoundary(before, time.Now())
		if err != nil {
			return usagef("--before %q: %w", before, err)
		}
		return change(cmd, c, func(ctx context.Context, client *admin.Client) ([]admin.Outcome, error) {
			return client.DeleteRecords(ctx, names[0], partitions, boundary, dryRun)
		})
	})
}

var errNoBoundary = errors.New("want the first offset to keep, end, an age such as 30d, or a time such as 2030-01-31T12:00:00Z")

// parseBoundary takes a number for an offset, never for a time. It refuses the future, in which a
// mistyped year would delete all records.
func parseBoundary(text string, now time.Time) (admin.Boundary, error) {
	text = strings.TrimSpace(text)
	if text == "end" {
		return admin.Boundary{Offset: admin.EndOffset}, nil
	}
	if offset, err := strconv.ParseUint(text, 10, 63); err == nil {
		return admin.Boundary{Offset: int64(offset)}, nil
	}
	switch at, err := admin.ParseTime(text, now); {
	case errors.Is(err, admin.ErrNoTime):
		return admin.Boundary{}, errNoBoundary
	case err != nil:
		return admin.Boundary{}, err
	case at.After(now):
		return admin.Boundary{}, fmt.Errorf("%s is in the future; to delete all records, write --before end", at.UTC().Format(time.RFC3339))
	default:
		return admin.Boundary{Time: at}, nil
	}
}
