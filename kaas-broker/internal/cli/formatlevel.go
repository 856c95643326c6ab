package cli

import (
	"context"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
)

func formatLevelCommand(p *Process) *cobra.Command {
	cmd := &cobra.Command{
		Use: "format-level", Short: "Show the format level, or raise it before an upgrade (kaas only)", SuggestFor: []string{"features"},
		Example: `Show the level, and raise that of an earlier release before a rolling upgrade:
  kaas format-level
  kaas format-level set 5`,
	}
	c := newConnection(cmd, p)
	defaultVerb(cmd, &cobra.Command{
		Use: "describe", Aliases: []string{"show", "get"}, Short: "Show the level, and those that the active controller supports (the default)",
		Args: noArguments, ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return run(cmd, c, "", writeFormatLevel, func(ctx context.Context, client *admin.Client) (admin.FormatLevel, error) {
				return client.FormatLevel(ctx)
			})
		},
	})
	cmd.AddCommand(setFormatLevel(c))
	return cmd
}

func writeFormatLevel(p *page, f admin.FormatLevel) {
	p.linef("Format level: %d", f.Level)
	p.linef("Supported: %d to %d", f.Lowest, f.Highest)
}

func setFormatLevel(c *connection) *cobra.Command {
	var dryRun bool
	cmd := &cobra.Command{
		Use: "set LEVEL", Short: "Raise the level of a cluster that runs an earlier release", SuggestFor: []string{"upgrade", "raise"},
		Long: `kaas format-level set raises the format level, and waits until the change is complete.

This release runs only at level 5, so a rolling upgrade needs that level first. A level cannot be lowered.
The command needs Alter on the cluster. See docs/operate/upgrade.md.`,
		Args: oneName("level"), ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, args []string) error {
			level, err := strconv.ParseInt(args[0], 10, 16)
			if err != nil || level < 1 {
				return usagef("%q is not a format level; kaas format-level shows the supported ones", args[0])
			}
			return change(cmd, c, func(ctx context.Context, client *admin.Client) ([]admin.Outcome, error) {
				return client.RaiseFormatLevel(ctx, int16(level), dryRun)
			})
		},
	}
	addDryRun(cmd.Flags(), &dryRun)
	return cmd
}
