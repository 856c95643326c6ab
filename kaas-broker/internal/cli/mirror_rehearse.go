package cli

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/spf13/cobra"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
)

func rehearseMirror(c *connection) *cobra.Command {
	cmd := &cobra.Command{
		Use: "rehearse NAME [TOPIC...]", Short: "Try a failover on clones, while the mirror continues", SuggestFor: []string{"test", "try", "drill"},
		Long: `kaas mirror rehearse clones a mirror's topics and group offsets under a prefix, as a forced promotion would leave
them now: the clones are writable, and their open transactions are aborted. It does not contact the source.

All clones are of one instant, and are made of hard links, as by kaas topics clone. Their retention and compaction are
paused, and the ACLs of the originals do not apply to them. After an interruption, the same command makes the rest.
A dry run checks the names, and lists no groups.

--remove deletes the clones, and the groups with the prefix that have offsets only in them. It deletes no other topic,
whatever its name. The command needs Alter on the cluster, Read on the mirrored topics, Create, Write, Read and Delete
on the clones, and Read and Delete on their groups.`,
		Example: `Try the application billing against the topic orders:
  kaas mirror rehearse primary
  kaas consume -t rehearsal.orders -g rehearsal.billing
  kaas mirror rehearse primary --remove`,
		ValidArgsFunction: c.completeMirror,
	}
	var r admin.Rehearsal
	var remove bool
	cmd.Flags().StringVar(&r.Prefix, "prefix", "rehearsal.", "begin the names of the clones and their groups with `TEXT`")
	completeFlag(cmd, "prefix", cobra.NoFileCompletions)
	cmd.Flags().BoolVar(&remove, "remove", false, "delete the clones and their groups")
	addDryRun(cmd.Flags(), &r.DryRun)
	cmd.Args = func(cmd *cobra.Command, args []string) error {
		if remove {
			return oneName("mirror")(cmd, args)
		}
		return someNames("mirror")(cmd, args)
	}
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if r.Prefix == "" || catalog.ValidateName(r.Prefix+"x") != nil {
			return usagef("--prefix %.255q: want the beginning of a topic name, of letters, digits, '.', '_' and '-'", r.Prefix)
		}
		r.Mirror, r.Topics = args[0], args[1:]
		if remove {
			return change(cmd, c, func(ctx context.Context, client *admin.Client) ([]admin.Outcome, error) {
				return client.RemoveRehearsal(ctx, r)
			})
		}
		return runRehearsal(cmd, c, r)
	}
	return cmd
}

func runRehearsal(cmd *cobra.Command, c *connection, r admin.Rehearsal) error {
	return c.session(func(ctx context.Context, client *admin.Client) error {
		var activity atomic.Pointer[string]
		activity.Store(new("waiting for the active controller"))
		stopProgress := showChangingProgress(c.process.Stderr, func() string { return "rehearse " + r.Mirror + ": " + *activity.Load() })
		outcomes, err := client.Rehearse(ctx, r, func(text string) { activity.Store(&text) })
		stopProgress()
		if err != nil && ctx.Err() != nil {
			return errors.New("interrupted; repeat the command to make the rest of the clones, or add --remove")
		}
		if err != nil {
			return err
		}
		return printResult(cmd, c, "results", writeOutcomes, outcomes)
	})
}

func rehearsalsText(clones []adminapi.RehearsalClone) string {
	counts := map[string]int{}
	for _, clone := range clones {
		counts[clone.Prefix]++
	}
	var texts []string
	for _, prefix := range slices.Sorted(maps.Keys(counts)) {
		texts = append(texts, fmt.Sprintf("%s with the prefix '%s'", counted(counts[prefix], "clone"), prefix))
	}
	return strings.Join(texts, ", ")
}
