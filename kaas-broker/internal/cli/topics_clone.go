package cli

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"

	"github.com/spf13/cobra"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/snapshots"
)

func cloneTopic(c *connection, p *Process) *cobra.Command {
	cmd := &cobra.Command{
		Use: "clone SOURCE TARGET", Short: "Create a topic with the records of another, without copying them (kaas only)", SuggestFor: []string{"copy", "cp"},
		Long: `kaas topics clone creates TARGET with the records, offsets, settings and volumes that SOURCE has now, or
had in a snapshot. With --snapshot, SOURCE may have been deleted, and TARGET may take its name. An existing
TARGET is replaced if it never had a record; without --snapshot, that needs Delete on it.

The clone is made of hard links, and is independent of SOURCE afterwards. A transaction is whole or
aborted in it. Its retention and compaction are paused. A topic that follows a mirror cannot be cloned,
nor one with records that are only in remote storage.

A dry run checks the names, the settings and the files of a snapshot. It opens no partition, so it does
not find offline partitions, damaged records or records that are only remote, and lists no groups.

The command waits until the clone is complete: --timeout limits each request. It needs Read on SOURCE,
and Create and Write on TARGET. --snapshot also needs Alter on the cluster, and --groups Read on TARGET and on
each group. The ACLs of SOURCE do not apply to TARGET, not even a deny.`,
		Example: `Rehearse a change on the present records, and get back a deleted topic:
  kaas topics clone orders rehearsal
  kaas topics clone invoices invoices --snapshot nightly --groups`,
		ValidArgsFunction: firstArgument(c.complete((*admin.Client).TopicNames)),
	}
	var request adminapi.CloneTopic
	cmd.Flags().StringVar(&request.Snapshot, "snapshot", "", "clone the topic as it is in the snapshot `NAME`")
	cmd.Flags().BoolVar(&request.Groups, "groups", false, "also copy the offsets of consumer and share groups")
	addDryRun(cmd.Flags(), &request.DryRun)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if len(args) != 2 || args[0] == "" || args[1] == "" {
			return usagef("name two topics: the source and the target")
		}
		// An empty name, as from an unset variable, must not clone the live topic instead.
		if err := snapshots.CheckName(request.Snapshot); err != nil && cmd.Flags().Changed("snapshot") {
			return usagef("--snapshot: %v", err)
		}
		request.Source, request.Target = args[0], args[1]
		var outcomes []admin.Outcome
		err := c.session(func(ctx context.Context, client *admin.Client) error {
			var activity atomic.Pointer[string]
			activity.Store(new("waiting for the active controller"))
			defer showChangingProgress(p.Stderr, func() string { return "clone " + request.Target + ": " + *activity.Load() })()
			outcomes = client.CloneTopic(ctx, request, func(text string) { activity.Store(&text) })
			if errors.Is(ctx.Err(), context.Canceled) && !outcomes[0].Done && !request.DryRun {
				return fmt.Errorf("interrupted; the cluster may still create the topic %s", request.Target)
			}
			return nil
		})
		if err != nil {
			return err
		}
		return printResult(cmd, c, "results", writeOutcomes, outcomes)
	}
	return cmd
}
