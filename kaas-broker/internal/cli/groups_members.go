package cli

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
)

func removeMembers(c *connection) *cobra.Command {
	var all, dryRun bool
	cmd := &cobra.Command{
		Use: "remove-member GROUP (MEMBER... | --all)", Aliases: []string{"remove-members"}, SuggestFor: []string{"kick", "evict"},
		Short: "Remove members that have died, without waiting for their session timeout",
		Long: `kaas groups remove-member removes members from a group, which then rebalances and keeps its offsets.

MEMBER is a group.instance.id, or a member id as kaas groups describe shows it. A consumer that still runs joins
again, so stop it first. With ACLs, the command needs Read on the group.`,
		Example: `Free the partitions of a static member, or empty a group to reset it:
  kaas groups remove-member billing billing-2
  kaas groups remove-member billing --all`,
		ValidArgsFunction: firstArgument(c.complete((*admin.Client).GroupNames)),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := someNames("group")(cmd, args[:min(len(args), 1)]); err != nil {
				return err
			}
			members := args[1:]
			if all == (len(members) > 0) {
				return usagef("which members? Write either their ids after the group's, or --all")
			}
			return change(cmd, c, func(ctx context.Context, client *admin.Client) ([]admin.Outcome, error) {
				return client.RemoveMembers(ctx, args[0], members, dryRun)
			})
		},
	}
	cmd.Flags().BoolVar(&all, "all", false, "remove all members")
	addDryRun(cmd.Flags(), &dryRun)
	return cmd
}
