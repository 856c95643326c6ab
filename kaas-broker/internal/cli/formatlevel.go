package cli

import (
	"context"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
)

func formatLevelCommand(p *Process) *cobra.Command {
	cmd := &cobra.Command{
		Use: "format-level", Short: "Show, raise and lower the format level (kaas only)", SuggestFor: []string{"features"},
		Example: `Enable all features after an upgrade, and see whether a rollback to level 3 could begin:
  kaas format-level set 5
  kaas format-level set 3 --dry-run`,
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
	var unsafe, dryRun bool
	cmd := &cobra.Command{
		Use: "set LEVEL", Short: "Raise or lower the level of a running cluster", SuggestFor: []string{"upgrade", "downgrade", "raise", "lower"},
		Long: `kaas format-level set raises or lowers the format level, and waits until the change is complete.

A change that outlasts the command continues; setting the former level cancels it. A lowering is refused
while a feature of a higher level is in use. With --unsafe, the command and its dry run list what is deleted.
The command needs Alter on the cluster. See docs/operate/upgrade.md.`,
		Args: oneName("level"), ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, args []string) error {
			level, err := strconv.ParseInt(args[0], 10, 16)
			if err != nil || level < 1 {
				return usagef("%q is not a format level; kaas format-level shows the supported ones", args[0])
			}
			return change(cmd, c, func(ctx context.Context, client *admin.Client) ([]admin.Outcome, error) {
				return client.SetFormatLevel(ctx, int16(level), unsafe, dryRun)
			})
		},
	}
	cmd.Flags().BoolVar(&unsafe, "unsafe", false, "delete the share groups and settings, and lock out the consumers, that need a higher level")
	addDryRun(cmd.Flags(), &dryRun)
	return cmd
}
